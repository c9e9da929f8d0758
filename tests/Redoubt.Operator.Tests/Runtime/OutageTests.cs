namespace Redoubt.Operator.Tests.Runtime;

/// <summary>An API server that is away for longer than a Lease lasts: both operator processes live on, and one leads again within seconds.</summary>
[Full]
public sealed class OutageTests
{
    [Theory]
    [InlineData(Outage.Gone)]
    [InlineData(Outage.HalfOpen)]
    [InlineData(null)]
    public async Task No_process_ends_and_one_leads_again_at_once(Outage? outage)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        var kubeconfig = Path.GetTempFileName();
        await File.WriteAllTextAsync(kubeconfig, harness.Server.Kubeconfig(harness.Plane.OperatorToken));
        using var first = new OperatorProcess(kubeconfig, "first");
        using var second = new OperatorProcess(kubeconfig, "second");
        try
        {
            await UntilAsync(() => Leaders() == 1, "one leads");
            harness.Server.Faults.Outage = outage;
            harness.Server.Faults.Latency = outage is null ? TimeSpan.FromSeconds(6) : TimeSpan.Zero; // there, but slow
            harness.Server.Faults.DropWatches();
            await UntilAsync(() => Leaders() == 0, "none leads");
            await Task.Delay(TimeSpan.FromSeconds(8)); // the rest of the outage, which the processes count in real time
            harness.Apply("{storage: {copies: 1}}");
            Assert.False(first.Process.HasExited || second.Process.HasExited, $"{first}\n{second}");
            harness.Server.Faults.Outage = null;
            harness.Server.Faults.Latency = TimeSpan.Zero;
            var back = FairClock.Now;
            await UntilAsync(() => harness.Registry.TryGet(BuiltInTypes.Pods, "default", "demo-storage-0") is not null, "an operator works");
            var took = FairClock.Now - back;
            Assert.True(took.TotalSeconds <= 10, $"It took {took}\n{first}\n{second}");
            Assert.Equal(1, Leaders());
            Assert.False(first.Process.HasExited || second.Process.HasExited, $"{first}\n{second}");
        }
        finally
        {
            File.Delete(kubeconfig);
        }

        int Leaders() => new[] { first, second }.Count(process => process.Leads());

        Task UntilAsync(Func<bool> condition, string what) => harness.UntilAsync(condition, () => $"{what}; {Leaders()} lead\n{first}\n{second}");
    }
}
