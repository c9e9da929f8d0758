using System.Diagnostics;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>sleep</c>, <c>wake</c> and <c>restart-gateways</c>. Each writes an annotation that the operator acts on once.</summary>
internal sealed class KubernetesSleepVerbs : SleepVerbs<KubernetesCall>
{
    /// <summary>How long to wait for the sleep: the agent tries for ten seconds, then PostgreSQL stops and the status follows.</summary>
    private static readonly TimeSpan SleepTimeout = TimeSpan.FromSeconds(30);

    public KubernetesSleepVerbs()
    {
        Find("sleep").Explain("The cluster needs spec.gateway. Open transactions and direct connections keep the primary awake.");
        Find("wake").Explain("It sleeps again when it has been idle for spec.sleepAfter.", timeout: "5m");
        Add(Listing.Availability, "Replace the gateways, one at a time", new Verb(
            "restart-gateways", "Replace the gateways, one at a time.", "shop")
            .Explain("An upgrade leaves the gateways running. This brings them up to date, and ends their sessions.", timeout: "10m")
            .Runs<KubernetesCall>(RestartGatewaysAsync));
    }

    protected override async Task<string> SleepAsync(KubernetesCall call)
    {
        var cluster = await call.ClusterAsync();
        var api = await call.ApiAsync();
        string name = cluster.Name();
        if (cluster.IsStandby())
        {
            throw new CliException($"{name} is a standby cluster, which never sleeps", "promote it first.");
        }

        string request = await OneTimeRequest.SendAsync(api, cluster, SleepStatus.SleepAnnotation);
        var wait = new Wait(call.Deadline, $"{name} to sleep", () => Wait.WithdrawAsync(
            api, name, c => c.Status?.Sleep?.SleepRequest != request, OneTimeRequest.Patch(SleepStatus.SleepAnnotation, null)));
        await wait.ForClusterAsync(api, name, c => c.Status?.Sleep?.SleepRequest == request);

        var clock = Stopwatch.StartNew();
        string? reason = null;
        cluster = await wait.ForClusterAsync(api, name, c =>
        {
            reason = c.Status?.Sleep?.KeptAwakeBy ?? reason;
            return c.Status?.Sleep?.Since is not null || clock.Elapsed > SleepTimeout;
        });
        if (cluster.Status?.Sleep?.Since is null)
        {
            throw new CliException($"{name} is awake ({reason ?? "a client has used it"})", "try again when it is idle.");
        }

        return $"{name} sleeps";
    }

    protected override async Task<string> WakeAsync(KubernetesCall call)
    {
        var cluster = await call.ClusterAsync();
        var api = await call.ApiAsync();
        string name = cluster.Name();
        string request = await OneTimeRequest.SendAsync(api, cluster, SleepStatus.WakeAnnotation);
        var wait = new Wait(call.Deadline, $"{name} to wake", $"The operator continues; see {Advice.Of($"status {name}")}");
        await wait.ForClusterAsync(api, name, c => c.Status?.Sleep?.WakeRequest == request);
        return name;
    }

    private static async Task RestartGatewaysAsync(KubernetesCall call)
    {
        var cluster = await call.ClusterAsync();
        var api = await call.ApiAsync();
        string name = cluster.Name();
        if (cluster.GatewayPool() is var (ns, pool))
        {
            throw new CliException(
                $"{name} shares its gateways",
                "to replace them for all their clusters: "
                + $"kubectl annotate dbpool {pool} -n {ns} --overwrite {GatewayStatus.RestartAnnotation}=\"$(date +%s)\"");
        }

        string request = await OneTimeRequest.SendAsync(api, cluster, GatewayStatus.RestartAnnotation);
        int wanted = cluster.Spec.GatewayInForce()!.Instances;
        var wait = new Wait(
            call.Deadline, $"the gateways of {name} to be replaced", $"The operator continues; see {Advice.Of($"status {name}")}");
        await wait.ForAsync(CountAsync, ready => ready >= wanted, ready => $"{ready} of {wanted} replaced");
        Console.WriteLine($"The gateways of {name} are replaced");

        async Task<int> CountAsync() => (await api.PodsAsync(name)).Count(p => p.GetAnnotation(GatewayStatus.RestartAnnotation) == request
            && p.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true);
    }
}
