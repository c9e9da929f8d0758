using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt switchover</c>.</summary>
internal sealed class SwitchoverVerb : Verb
{
    private static readonly Option<string?> To = SharedOptions.Successor();

    public override string Name => "switchover";

    public override string Details => """
        REPLICA is a pod. No acknowledged commit is lost; connections drop once.
        A switchover that has not begun by --timeout is withdrawn.
        """;

    public override IReadOnlyList<string> Examples => ["switchover shop --to shop-compute-3"];

    public override IReadOnlyList<Option> OwnOptions => [To];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(5);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var cluster = await invocation.ClusterAsync();
        if (cluster.IsStandby())
        {
            throw new PluginException(
                $"{cluster.Name()} is a standby cluster and has no primary; to give it one: {Advice.Of($"promote {cluster.Name()}")}");
        }

        await Switchover.RunAsync(await invocation.ApiAsync(), cluster, invocation.Value(To), invocation.Deadline);
        return 0;
    }
}
