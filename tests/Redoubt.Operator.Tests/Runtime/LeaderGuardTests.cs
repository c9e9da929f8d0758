using k8s;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Leader election, with the rights that the chart gives for its Lease.</summary>
[Full]
public sealed class LeaderGuardTests
{
    /// <summary>The release of the Lease gives each request three seconds.</summary>
    [Fact]
    [Full]
    [Exclusive]
    public async Task One_leads_and_the_other_takes_over_at_once_when_it_stops()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var firstStop = new CancellationTokenSource();
        using var secondStop = new CancellationTokenSource();
        using var client = harness.Client();
        var firstLeads = new TaskCompletionSource();
        var secondLeads = new TaskCompletionSource();
        var first = Guard("first").RunAsync(Work(firstLeads), firstStop.Token);
        await Wait.ForAsync("the first to lead", firstLeads.Task);
        var second = Guard("second").RunAsync(Work(secondLeads), secondStop.Token);
        await harness.UntilAsync(() => Holder() == "first", () => "the first holds the Lease");
        Assert.False(secondLeads.Task.IsCompleted);

        // As when a renewal that the stop has cancelled is carried out after all.
        harness.Server.Faults.FailNext(1, 409, (method, _) => method == "PUT");
        await firstStop.CancelAsync();
        await Wait.ForAsync("the first to stop", first);
        Assert.NotEqual("first", Holder()); // it was given back, so the second need not wait for it to run out
        await Wait.ForAsync("the second to lead", secondLeads.Task);
        Assert.Equal("second", Holder());
        await secondStop.CancelAsync();
        await Wait.ForAsync("the second to stop", second);

        string? Holder() => harness.Registry.TryGet(BuiltInTypes.Leases, ControlPlane.OperatorNamespace, ControlPlane.OperatorName).Text("spec", "holderIdentity");

        LeaderGuard Guard(string identity) => new(
            client, OperatorHarness.Options with { LeaderElection = true, LeaseName = ControlPlane.OperatorName, Identity = identity },
            new OperatorMetrics(Prometheus.Metrics.NewCustomRegistry()), NullLogger.Instance);

        static Func<CancellationToken, Task> Work(TaskCompletionSource leads) => async cancel =>
        {
            leads.TrySetResult();
            try
            {
                await Task.Delay(Timeout.Infinite, cancel);
            }
            catch (OperationCanceledException)
            {
                // Ordered.
            }
        };
    }

    [Fact]
    public async Task Work_is_cancelled_when_the_lease_is_taken_away_and_begins_again_when_it_is_free()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var client = harness.Client();
        using var stop = new CancellationTokenSource();
        var leads = new SemaphoreSlim(0);
        var cancelled = new SemaphoreSlim(0);
        var guard = new LeaderGuard(
            client, OperatorHarness.Options with { LeaderElection = true, LeaseName = ControlPlane.OperatorName, Identity = "first" },
            new OperatorMetrics(Prometheus.Metrics.NewCustomRegistry()), NullLogger.Instance);
        var run = guard.RunAsync(
            async cancel =>
            {
                leads.Release();
                var ended = new TaskCompletionSource();
                await using var registration = cancel.Register(ended.SetResult);
                await ended.Task;
                cancelled.Release();
            },
            stop.Token);
        await Wait.ForAsync("the work to begin", leads.WaitAsync());
        harness.Registry.Change(
            BuiltInTypes.Leases, ControlPlane.OperatorNamespace, ControlPlane.OperatorName,
            l => (l["spec"]!["holderIdentity"], l["spec"]!["leaseDurationSeconds"]) = ("usurper", 1));
        await Wait.ForAsync("the work to be cancelled", cancelled.WaitAsync());

        // Nobody renews it, so it runs out.
        await Wait.ForAsync("the work to begin again", leads.WaitAsync());
        await stop.CancelAsync();
        await Wait.ForAsync("the guard to stop", run);
    }
}
