using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt restart-gateways</c>.</summary>
internal sealed class RestartGatewaysVerb : Verb
{
    public override string Name => "restart-gateways";

    public override string Summary => "Replace the gateways, one at a time.";

    public override string Details => "An upgrade leaves the gateways running. This brings them up to date, and ends their sessions.";

    public override IReadOnlyList<string> Examples => ["restart-gateways shop"];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(10);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var (cluster, api) = (await invocation.ClusterAsync(), await invocation.ApiAsync());
        string name = cluster.Name();
        if (cluster.GatewayPool() is var (ns, pool))
        {
            throw new PluginException(
                $"{name} shares its gateways; to replace them for all their clusters: "
                + $"kubectl annotate dbpool {pool} -n {ns} --overwrite {GatewayStatus.RestartAnnotation}=\"$(date +%s)\"");
        }

        string request = await OneTimeRequest.SendAsync(api, cluster, GatewayStatus.RestartAnnotation);
        int wanted = cluster.Spec.GatewayInForce()!.Instances;
        var wait = new Wait(
            invocation.Deadline, $"the gateways of {name} to be replaced", $"The operator continues; see {Advice.Of($"status {name}")}");
        await wait.ForAsync(CountAsync, ready => ready >= wanted, ready => $"{ready} of {wanted} replaced");
        Console.WriteLine($"The gateways of {name} are replaced");
        return 0;

        async Task<int> CountAsync() => (await api.PodsAsync(name)).Count(p => p.GetAnnotation(GatewayStatus.RestartAnnotation) == request
            && p.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true);
    }
}
