using System.CommandLine;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt promote</c>.</summary>
internal sealed class PromoteVerb : Verb
{
    public override string Name => "promote";

    public override string Details => """
        The cluster replays all that is archived, stops following and accepts writes. For a planned move, demote its peer.
        On a cluster that follows no archive, promote is a switchover.
        """;

    public override IReadOnlyList<string> Examples => ["promote shop-elsewhere"];

    public override IReadOnlyList<Option> OwnOptions => [Options.Force];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(30);

    public override bool IsStrict(string? action) => true;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var cluster = await invocation.ClusterAsync();
        var api = await invocation.ApiAsync();
        string name = cluster.Name();
        bool force = invocation.Has(Options.Force);
        if (cluster.Status?.Import is { IsExport: false, IsCutOver: false, IsSettled: false })
        {
            throw new PluginException($"{name} is importing; run {Advice.Of($"import cutover {name}")}, or switchover for a new primary.");
        }

        if (!cluster.IsStandby())
        {
            Console.WriteLine($"{name} follows no archive, so this is a switchover: the same as {Advice.Of($"switchover {name}")}");
            if (force)
            {
                await Console.Error.WriteLineAsync("--force has no effect on a switchover.");
            }

            await Switchover.RunAsync(api, cluster, null, invocation.Deadline);
            return 0;
        }

        cluster.RequireNotPaused();
        if (cluster.Status?.IsStandby() is null)
        {
            throw new PluginException($"{name} has not begun to follow its archive: {cluster.Progress().TrimEnd('.')}.");
        }

        if (!force && cluster.Condition(ConditionTypes.Degraded) is { Status: "True", Reason: "FollowSuperseded" } superseded)
        {
            throw new PluginException($"{name} is not promoted. {superseded.Message.TrimEnd('.')}.");
        }

        Console.WriteLine($"Promoting the standby cluster {name} with {(force ? "what it has replayed" : "all that is archived")}");
        var spec = new JsonObject { ["promote"] = force ? "Now" : "Complete", ["promoteTerm"] = cluster.Status.Peer?.Term };
        await api.PatchAsync(name, new JsonObject { ["spec"] = spec });
        string aftermath = force
            ? $"The operator continues; see {Advice.Of($"status {name}")}"
            : "The operator continues; if the archive cannot be read, --force promotes without the rest of it.";
        var promoted = await new Wait(invocation.Deadline, $"{name} to be promoted", AfterTimeoutAsync).ForClusterAsync(
            api, name, c => !c.IsStandby() && c.Is(ConditionTypes.Ready) && c.Status!.Phase != "Following");
        Console.WriteLine($"{name} is promoted and no longer follows an archive");
        promoted.PrintHeld();
        return 0;

        // A request that stayed would supersede a primary that has recovered meanwhile.
        async Task<string> AfterTimeoutAsync() => cluster.Spec.Peer is null || force ? aftermath : await Wait.WithdrawAsync(
            api, name, now => now.IsStandby(), new JsonObject { ["spec"] = new JsonObject { ["promote"] = null, ["promoteTerm"] = null } });
    }
}
