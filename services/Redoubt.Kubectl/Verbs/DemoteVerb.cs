using System.CommandLine;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Peers;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt demote</c>.</summary>
internal sealed class DemoteVerb : Verb
{
    private static readonly Option<bool> Force = SharedOptions.ForceDemotion();

    public override string Name => "demote";

    public override string Details => """
        It first checks that the peer is current, archives and has the same passwords, and changes nothing otherwise.
        It returns when the handover is archived. The peer then promotes itself.
        """;

    public override IReadOnlyList<string> Examples => ["demote shop"];

    public override IReadOnlyList<Option> OwnOptions => [Force];

    public override bool IsStrict(string? action) => true;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var (cluster, api) = (await invocation.ClusterAsync(), await invocation.ApiAsync());
        string name = cluster.Name();
        cluster.RequireNotPaused();
        long term = cluster switch
        {
            { Spec.Peer: null } => throw new PluginException($"{name} has no peer; name its standby's archive in spec.peer."),
            { Status.Peer: { Role: PeerRoles.Primary } peer } => peer.Term,
            _ => throw new PluginException($"{name} is not a pair's primary: {cluster.Status?.Peer?.Describe() ?? cluster.Progress()}"),
        };
        await api.PatchAsync(name, Request(new JsonObject { ["term"] = term, ["force"] = invocation.Has(Force) ? true : null }));
        var after = (await new Wait(invocation.Deadline, $"{name} to be demoted", WithdrawAsync).ForClusterAsync(
            api, name, now => now.Status?.Peer?.Answers(term, $"{now.Generation()}") == true)).Status!.Peer!;
        await api.PatchAsync(name, Request(null));
        string answer = after.DescribeDemotion(name, term);
        Console.WriteLine(after.HasHandedOver(term) ? answer : throw new PluginException(answer));
        return 0;

        async Task<string> WithdrawAsync() => await Wait.WithdrawAsync(api, name, now => now.Status?.Peer?.Term == term, Request(null))
            + " A handover for which PostgreSQL is stopping goes on.";
    }

    private static JsonObject Request(JsonObject? demote) => new() { ["spec"] = new JsonObject { ["demote"] = demote } };
}
