using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Peers;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt rejoin</c>.</summary>
internal sealed class RejoinVerb : Verb
{
    public override string Name => "rejoin";

    public override string Details => "The cluster gets a second set of volumes. The old ones stay until the snapshot is deleted.";

    public override IReadOnlyList<string> Examples => ["rejoin shop"];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(30);

    public override bool IsStrict(string? action) => true;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var (cluster, api) = (await invocation.ClusterAsync(), await invocation.ApiAsync());
        string name = cluster.Name();
        cluster.RequireNotPaused();
        if (cluster.Status?.Peer is not { Role: PeerRoles.Diverged } peer)
        {
            throw new PluginException($"{name} has not diverged from a peer, and need not rejoin.");
        }

        await api.PatchAsync(name, new JsonObject { ["spec"] = new JsonObject { ["rejoin"] = peer.Term } });
        var after = await new Wait(invocation.Deadline, $"{name} to rejoin", $"The operator continues; see {Advice.Of($"status {name}")}")
            .ForClusterAsync(api, name, now => now.Status is { Peer.LagSeconds: not null, Phase: Control.Status.ClusterPhases.Following });
        Console.WriteLine(
            $"{name} follows its peer; {peer.DescribeUnarrived()}, and DatabaseSnapshot {after.Status!.Restore!.Before} keeps them");
        return 0;
    }
}
