using Redoubt.Processes;
using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Runs a workload at full speed on data that is larger than memory, through several checkpoints.</summary>
/// <remarks>The memory is that of each server. A workload is made from the connection string of a side.</remarks>
internal sealed class SustainedBench(BenchRun run, MemoryBudget memory, int[] clientCounts, Func<string, IWorkload> workloadOf)
    : Measurement(run)
{
    /// <summary>The name of this measurement as a <c>--part</c> of <c>bench commit</c>.</summary>
    public const string Part = "sustained";

    public const int UsualSeconds = 180, UsualClients = 32;

    private const int Checkpoints = 3, ShortestCheckpointSeconds = 30, WarmUpSeconds = 20;

    /// <summary>The default is more than the memory of a compute and three copies together.</summary>
    private static readonly NumberOption ReadSize = new("--mb", "Data size in MB.", 3000, DiskOptions.MostMb);
    private static readonly NumbersOption Clients = NumbersOption.Clients(UsualClients);

    public static Benchmark Reads => Declare(
        "reads",
        "Measure random reads of more data than memory. The baseline is three stock servers. Needs root and sysbench.",
        ReadSize,
        (run, side) => new Sysbench(side, Sysbench.PointSelect, run.Value(ReadSize), run.Cancellation));

    /// <summary>A benchmark that runs one workload, which is made from the connection string of a side.</summary>
    public static Benchmark Declare(string name, string summary, NumberOption size, Func<BenchRun, string, IWorkload> workload)
    {
        return new Benchmark(name, run => DiskOptions.WithinLimitsAsync(run, MeasureAsync))
        {
            Summary = summary,
            Example = "--copies 3 --disk-iops 375",
            Options = [NumberOption.Seconds(UsualSeconds), size, Clients, .. DiskOptions.All],
            Repetitions = 1,
        };

        Task MeasureAsync(BenchRun run) =>
            new SustainedBench(run, DiskOptions.MemoryOf(run), [.. run.Value(Clients).Distinct()], side => workload(run, side)).RunAsync();
    }

    /// <exception cref="CliException">A side has violated a consistency condition of the workload.</exception>
    public async Task RunAsync()
    {
        int every = Math.Max(ShortestCheckpointSeconds, Options.Seconds / Checkpoints);
        var (ours, theirs, peer) =
            await new AgainstThreeServers(Run.With("checkpoint_timeout", $"{every}s")).MeasureAsync(memory, MeasureAsync);
        foreach (var (clients, our, their) in clientCounts.Zip(ours.Turns, theirs.Turns))
        {
            string name = $"{Plural.Of(clients, "client")}, {Part}";
            Report.Add(name, "tps", our.Run.Tps, their.Run.Tps, peer);
            Report.Add($"{name}, p99", "ms", our.Run.P99Ms, their.Run.P99Ms, peer);
            WorkCost.Report(Report, $"{Plural.Of(clients, "client")}, a transaction", our.Cost, their.Cost, peer);
            if ((our.Applied, their.Applied) is ({ } storage, { } standby))
            {
                Report.Add($"{name}, a copy applies on one core", "records/s", storage.All, standby.All, peer);
                Report.Add($"{name}, with a core for each thread", "records/s", storage.Busiest, standby.Busiest, peer);
            }
        }

        Report.Add("shared memory within the primary's limit", "MiB", ours.SharedMiB, theirs.SharedMiB, peer);
        Report.Notes.Add($"{ours.Workload} over {ours.Megabytes:0} MB for {Options.Seconds} s, with a checkpoint due every {every} s.");
        Report.Notes.Add(memory.Note);
    }

    private async Task<Result> MeasureAsync(IBenchSide side)
    {
        var workload = workloadOf(side.ConnectionString);
        Say("loading");
        double megabytes = await workload.LoadAsync();
        await side.SettleAsync(Cancellation);

        // The caches are warmed before the disks are limited. On a slow disk that would take minutes, and the run would measure it.
        Say("warming up");
        await workload.RunAsync(clientCounts[0], Math.Min(WarmUpSeconds, Options.Seconds));
        await side.SettleAsync(Cancellation);
        side.Disks.Limit(await side.ProcessesAsync());
        List<Turn> turns = [];
        foreach (int clients in clientCounts)
        {
            Say($"running with {Plural.Of(clients, "client")}");
            turns.Add(await TurnAsync(side, workload, clients));
        }

        var result = new Result(workload.Description, megabytes, turns, side.Disks.PrimarySharedMiB);
        side.Disks.Unthrottle();
        if (await workload.ViolationsAsync() is [_, ..] violations)
        {
            throw new CliException($"After the run, {side.Name} violates {string.Join(", ", violations)}", "report this as a bug.");
        }

        return result;
    }

    private async Task<Turn> TurnAsync(IBenchSide side, IWorkload workload, int clients)
    {
        var run = await workload.RunAsync(clients, Math.Max(1, Options.Seconds / Checkpoints));

        // The rate of applying WAL is measured only on unlimited disks. On limited ones, standbys take minutes to catch up.
        bool countsApply = !workload.IsReadOnly && (Options.Disks ?? DiskLimits.None) == DiskLimits.None;
        var before = countsApply ? await AppliedAsync(side) : null;
        var cost = await WorkCost.OfAsync(
            side, async () => (run = await workload.RunAsync(clients, Options.Seconds)).Transactions, Cancellation);
        return new Turn(run, cost, before is null ? null : (await AppliedAsync(side)).RatesSince(before));
    }

    private async Task<ApplyProgress> AppliedAsync(IBenchSide side)
    {
        await side.CatchUpAsync(Cancellation);
        return await ApplyProgress.NowAsync(side, Cancellation);
    }

    private sealed record Turn(WorkloadRun Run, WorkCost Cost, (double Busiest, double All)? Applied);

    private sealed record Result(string Workload, double Megabytes, List<Turn> Turns, double SharedMiB);
}
