using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Costs;

/// <summary><c>bench cost</c>: measures what all servers together use for an idle second, a loaded MB and a transaction.</summary>
internal sealed class CostBench(BenchRun run) : Measurement(run)
{
    private const int Clients = 8;

    private static readonly NumberOption Size = new("--mb", "Data size in MB.", 535, DiskOptions.MostMb);
    private static readonly NumberOption Rate = new("--rate", "Transactions per second.", 80, Most: 100_000);

    public static Benchmark Declaration => new("cost", run => new CostBench(run).RunAsync())
    {
        Summary = "Measure CPU, memory, writes and traffic against three servers. Needs root and sysbench.",
        Example = "--copies 3",
        Options = [NumberOption.Seconds(240), Size, Rate],
        Repetitions = 1,
    };

    private TimeSpan Rest => TimeSpan.FromSeconds(Options.Seconds / 4.0);

    public async Task RunAsync()
    {
        _ = Programs.Require("sysbench");
        var (ours, theirs, peer) = await new AgainstThreeServers(Run).MeasureAsync(memory: null, MeasureAsync);
        Report.Add("idle, memory", "MiB", ours[0].MemoryMiB, theirs[0].MemoryMiB, peer);
        foreach (var (name, our, their) in ((string[])["an idle second", "a loaded MB", "a transaction"]).Zip(ours, theirs))
        {
            WorkCost.Report(Report, name, our, their, peer);
        }

        Report.Notes.Add($"sysbench's oltp_write_only over {ours[1].Units:0} MB, at {Value(Rate)} a second for {Options.Seconds} s "
            + "between two checkpoints. Clients and their traffic are not counted.");
    }

    private async Task<WorkCost[]> MeasureAsync(IBenchSide side)
    {
        var sysbench = new Sysbench(side.ConnectionString, Sysbench.WriteOnly, Value(Size), Cancellation);
        Say("resting");
        await side.SettleAsync(Cancellation);
        await RestAsync();
        return
        [
            await WorkCost.OfAsync(side, RestAsync, Cancellation),
            await SettledAsync("loading", sysbench.LoadAsync),
            await SettledAsync("writing", async () => (await sysbench.RunAsync(Clients, Options.Seconds, Value(Rate))).Transactions),
        ];

        // The measurement includes a checkpoint and a rest after the work, so that what a side defers is charged to that work.
        Task<WorkCost> SettledAsync(string step, Func<Task<double>> work) => WorkCost.OfAsync(
            side,
            async () =>
            {
                Say(step);
                double units = await work();
                await side.SettleAsync(Cancellation);
                await RestAsync();
                return units;
            },
            Cancellation);
    }

    private async Task<double> RestAsync()
    {
        await Task.Delay(Rest, Cancellation);
        CommitTurn.FlushDisks();
        return Rest.TotalSeconds;
    }
}
