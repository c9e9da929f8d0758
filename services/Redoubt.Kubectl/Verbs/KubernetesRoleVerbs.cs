using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Peers;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary>Asks the operator for a switchover, a promotion or a change of roles with the peer, and waits for it.</summary>
internal sealed class KubernetesRoleVerbs : RoleVerbs<KubernetesCall>
{
    public KubernetesRoleVerbs()
    {
        Find("switchover").Explain(
            """
            REPLICA is a pod. No acknowledged commit is lost; connections drop once.
            A switchover that has not begun by --timeout is withdrawn.
            """,
            timeout: "5m");
        Find("promote").Explain(
            """
            The cluster replays all that is archived, stops following and accepts writes. For a planned move, demote its peer.
            On a cluster that follows no archive, promote is a switchover.
            """,
            timeout: "30m");
        Find("demote").Explain(
            """
            It first checks that the peer is current, archives and has the same passwords, and changes nothing otherwise.
            It returns when the handover is archived. The peer then promotes itself.
            """);
        Find("rejoin").Explain(
            "The cluster gets a second set of volumes. The old ones stay until the snapshot is deleted.", timeout: "30m");
    }

    protected override async Task SwitchOverAsync(KubernetesCall call, string? replica)
    {
        var cluster = await call.ClusterAsync();
        if (cluster.IsStandby())
        {
            throw new CliException(
                $"{cluster.Name()} is a standby cluster and has no primary", $"to give it one: {Advice.Of($"promote {cluster.Name()}")}");
        }

        await Switchover.RunAsync(await call.ApiAsync(), cluster, replica, call.Deadline);
    }

    protected override async Task PromoteAsync(KubernetesCall call, bool force)
    {
        var cluster = await call.ClusterAsync();
        var api = await call.ApiAsync();
        string name = cluster.Name();
        if (cluster.Status?.Import is { IsExport: false, IsCutOver: false, IsSettled: false })
        {
            throw new CliException($"{name} is importing", $"run {Advice.Of($"import cutover {name}")}, or switchover for a new primary.");
        }

        if (!cluster.IsStandby())
        {
            Console.WriteLine($"{name} follows no archive, so this is a switchover: the same as {Advice.Of($"switchover {name}")}");
            if (force)
            {
                await Console.Error.WriteLineAsync("--force has no effect on a switchover.");
            }

            await Switchover.RunAsync(api, cluster, null, call.Deadline);
            return;
        }

        cluster.RequireNotPaused();
        if (cluster.Status?.IsStandby() is null)
        {
            throw new CliException($"{name} has not begun to follow its archive: {cluster.Progress().TrimEnd('.')}.");
        }

        if (!force && cluster.Condition(ConditionTypes.Degraded) is { Status: "True", Reason: "FollowSuperseded" } superseded)
        {
            throw new CliException($"{name} is not promoted. {superseded.Message.TrimEnd('.')}.");
        }

        Console.WriteLine($"Promoting the standby cluster {name} with {(force ? "what it has replayed" : "all that is archived")}");
        var spec = new JsonObject { ["promote"] = force ? "Now" : "Complete", ["promoteTerm"] = cluster.Status.Peer?.Term };
        await api.PatchAsync(name, new JsonObject { ["spec"] = spec });
        string aftermath = force
            ? $"The operator continues; see {Advice.Of($"status {name}")}"
            : "The operator continues; if the archive cannot be read, --force promotes without the rest of it.";
        var promoted = await new Wait(call.Deadline, $"{name} to be promoted", AfterTimeoutAsync).ForClusterAsync(
            api, name, c => !c.IsStandby() && c.Is(ConditionTypes.Ready) && c.Status!.Phase != "Following");
        Console.WriteLine($"{name} is promoted and no longer follows an archive");
        promoted.PrintHeld();

        // A request that stayed would supersede a primary that has recovered meanwhile.
        async Task<string> AfterTimeoutAsync() => cluster.Spec.Peer is null || force ? aftermath : await Wait.WithdrawAsync(
            api, name, now => now.IsStandby(), new JsonObject { ["spec"] = new JsonObject { ["promote"] = null, ["promoteTerm"] = null } });
    }

    protected override async Task<string> DemoteAsync(KubernetesCall call, bool force)
    {
        var cluster = await call.ClusterAsync();
        var api = await call.ApiAsync();
        string name = cluster.Name();
        cluster.RequireNotPaused();
        long term = cluster switch
        {
            { Spec.Peer: null } => throw new CliException($"{name} has no peer", "name its standby's archive in spec.peer."),
            { Status.Peer: { Role: PeerRoles.Primary } peer } => peer.Term,
            _ => throw new CliException($"{name} is not a pair's primary: {cluster.Status?.Peer?.Describe() ?? cluster.Progress()}"),
        };
        await api.PatchAsync(name, Demotion(new JsonObject { ["term"] = term, ["force"] = force ? true : null }));
        var after = (await new Wait(call.Deadline, $"{name} to be demoted", WithdrawAsync).ForClusterAsync(
            api, name, now => now.Status?.Peer?.Answers(term, $"{now.Generation()}") == true)).Status!.Peer!;
        await api.PatchAsync(name, Demotion(null));
        string answer = after.DescribeDemotion(name, term);
        if (!after.HasHandedOver(term))
        {
            throw new CliException(answer);
        }

        return answer;

        async Task<string> WithdrawAsync() => await Wait.WithdrawAsync(api, name, now => now.Status?.Peer?.Term == term, Demotion(null))
            + " A handover for which PostgreSQL is stopping goes on.";
    }

    protected override async Task<int> RejoinAsync(KubernetesCall call)
    {
        var cluster = await call.ClusterAsync();
        var api = await call.ApiAsync();
        string name = cluster.Name();
        cluster.RequireNotPaused();
        if (cluster.Status?.Peer is not { Role: PeerRoles.Diverged } peer)
        {
            throw new CliException($"{name} has not diverged from a peer, and need not rejoin.");
        }

        await api.PatchAsync(name, new JsonObject { ["spec"] = new JsonObject { ["rejoin"] = peer.Term } });
        var after = await new Wait(call.Deadline, $"{name} to rejoin", $"The operator continues; see {Advice.Of($"status {name}")}")
            .ForClusterAsync(api, name, now => now.Status is { Peer.LagSeconds: not null, Phase: Control.Status.ClusterPhases.Following });
        Console.WriteLine(
            $"{name} follows its peer; {peer.DescribeUnarrived()}, and DatabaseSnapshot {after.Status!.Restore!.Before} keeps them");
        return 0;
    }

    private static JsonObject Demotion(JsonObject? demote) => new() { ["spec"] = new JsonObject { ["demote"] = demote } };
}
