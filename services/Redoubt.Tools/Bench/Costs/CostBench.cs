namespace Redoubt.Tools.Bench.Costs;

/// <summary>What an idle second, a loaded MB and a transaction take of all servers together.</summary>
internal sealed class CostBench(BenchOptions options, int megabytes, int rate, CancellationToken cancellation)
{
    private const int Clients = 8;

    private TimeSpan Rest => TimeSpan.FromSeconds(options.Seconds / 4.0);

    public async Task<BenchReport> RunAsync()
    {
        _ = Programs.Require("sysbench");
        var (ours, theirs, peer) = await AgainstThreeServers.MeasureAsync(options, memory: null, MeasureAsync, cancellation);
        var report = new BenchReport("cost");
        report.Add("idle, memory", "MiB", ours[0].MemoryMiB, theirs[0].MemoryMiB, peer);
        foreach (var (name, our, their) in ((string[])["an idle second", "a loaded MB", "a transaction"]).Zip(ours, theirs))
        {
            WorkCost.Report(report, name, our, their, peer);
        }

        report.Notes.Add($"sysbench's oltp_write_only over {ours[1].Units:0} MB, at {rate} a second for {options.Seconds} s between two "
            + "checkpoints. Clients and their traffic are not counted.");
        return report;
    }

    private async Task<WorkCost[]> MeasureAsync(IBenchSide side)
    {
        var sysbench = new Sysbench(side.ConnectionString, Sysbench.WriteOnly, megabytes, cancellation);
        options.Say("resting");
        await side.SettleAsync(cancellation);
        await RestAsync();
        return
        [
            await WorkCost.OfAsync(side, RestAsync, cancellation),
            await SettledAsync("loading", sysbench.LoadAsync),
            await SettledAsync("writing", async () => (await sysbench.RunAsync(Clients, options.Seconds, rate)).Transactions),
        ];

        // What a side puts off belongs to the work that caused it.
        Task<WorkCost> SettledAsync(string step, Func<Task<double>> work) => WorkCost.OfAsync(
            side,
            async () =>
            {
                options.Say(step);
                double units = await work();
                await side.SettleAsync(cancellation);
                await RestAsync();
                return units;
            },
            cancellation);
    }

    private async Task<double> RestAsync()
    {
        await Task.Delay(Rest, cancellation);
        CommitTurn.FlushDisks();
        return Rest.TotalSeconds;
    }
}
