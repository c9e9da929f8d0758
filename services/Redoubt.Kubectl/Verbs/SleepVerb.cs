using System.Diagnostics;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt sleep</c>.</summary>
internal sealed class SleepVerb : Verb
{
    /// <summary>The agent tries for ten seconds; the rest is for PostgreSQL's shutdown and for the status.</summary>
    private static readonly TimeSpan Lapse = TimeSpan.FromSeconds(30);

    public override string Name => "sleep";

    public override string Details => "The cluster needs spec.gateway. Open transactions and direct connections keep the primary awake.";

    public override IReadOnlyList<string> Examples => ["sleep shop"];

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var (cluster, api) = (await invocation.ClusterAsync(), await invocation.ApiAsync());
        string name = cluster.Name();
        if (cluster.IsStandby())
        {
            throw new PluginException($"{name} is a standby cluster, which never sleeps; promote it first.");
        }

        string request = await OneTimeRequest.SendAsync(api, cluster, SleepStatus.SleepAnnotation);
        var wait = new Wait(invocation.Deadline, $"{name} to sleep", () => Wait.WithdrawAsync(
            api, name, c => c.Status?.Sleep?.SleepRequest != request, OneTimeRequest.Patch(SleepStatus.SleepAnnotation, null)));
        await wait.ForClusterAsync(api, name, c => c.Status?.Sleep?.SleepRequest == request);

        var clock = Stopwatch.StartNew();
        string? reason = null;
        cluster = await wait.ForClusterAsync(api, name, c =>
        {
            reason = c.Status?.Sleep?.KeptAwakeBy ?? reason;
            return c.Status?.Sleep?.Since is not null || clock.Elapsed > Lapse;
        });
        if (cluster.Status?.Sleep?.Since is null)
        {
            throw new PluginException($"{name} is awake ({reason ?? "a client has used it"}); try again when it is idle.");
        }

        Console.WriteLine($"{name} sleeps");
        return 0;
    }
}
