using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt wake</c>.</summary>
internal sealed class WakeVerb : Verb
{
    public override string Name => "wake";

    public override string Details => "It sleeps again when it has been idle for spec.sleepAfter.";

    public override IReadOnlyList<string> Examples => ["wake shop"];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(5);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var (cluster, api) = (await invocation.ClusterAsync(), await invocation.ApiAsync());
        string name = cluster.Name();
        string request = await OneTimeRequest.SendAsync(api, cluster, SleepStatus.WakeAnnotation);
        var wait = new Wait(invocation.Deadline, $"{name} to wake", $"The operator continues; see {Advice.Of($"status {name}")}");
        await wait.ForClusterAsync(api, name, c => c.Status?.Sleep?.WakeRequest == request);
        Console.WriteLine($"{name} is awake");
        return 0;
    }
}
