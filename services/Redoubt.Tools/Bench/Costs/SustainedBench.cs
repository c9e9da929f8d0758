using Redoubt.Local;
using Redoubt.Processes;
using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Runs a workload at full speed on data that is larger than memory, through several checkpoints.</summary>
/// <param name="options">Of both sides.</param>
/// <param name="memory">Of each server.</param>
/// <param name="workloadOf">Gets a side's connection string.</param>
/// <param name="cancellation">Stops the run.</param>
internal sealed class SustainedBench(
    BenchOptions options, MemoryBudget memory, Func<string, IWorkload> workloadOf, CancellationToken cancellation)
{
    /// <summary>Its <c>--part</c> of <c>bench commit</c>.</summary>
    public const string Part = "sustained";

    public const int UsualSeconds = 180, UsualClients = 32;

    private const int Checkpoints = 3, ShortestCheckpointSeconds = 30, WarmUpSeconds = 20;

    /// <param name="bench">The report's name.</param>
    /// <exception cref="CliException">A side has violated a consistency condition of the workload.</exception>
    public async Task<BenchReport> RunAsync(string bench)
    {
        int every = Math.Max(ShortestCheckpointSeconds, options.Seconds / Checkpoints);
        var (ours, theirs, peer) =
            await AgainstThreeServers.MeasureAsync(options.With("checkpoint_timeout", $"{every}s"), memory, MeasureAsync, cancellation);
        var report = new BenchReport(bench);
        foreach (var (clients, our, their) in options.Clients.Zip(ours.Turns, theirs.Turns))
        {
            string name = $"{Plural.Of(clients, "client")}, {Part}";
            report.Add(name, "tps", our.Run.Tps, their.Run.Tps, peer);
            report.Add($"{name}, p99", "ms", our.Run.P99Ms, their.Run.P99Ms, peer);
            WorkCost.Report(report, $"{Plural.Of(clients, "client")}, a transaction", our.Cost, their.Cost, peer);
            if ((our.Applied, their.Applied) is ({ } storage, { } standby))
            {
                report.Add($"{name}, a copy applies on one core", "records/s", storage.All, standby.All, peer);
                report.Add($"{name}, with a core for each thread", "records/s", storage.Busiest, standby.Busiest, peer);
            }
        }

        report.Add("shared memory within the primary's limit", "MiB", ours.SharedMiB, theirs.SharedMiB, peer);
        report.Notes.Add($"{ours.Workload} over {ours.Megabytes:0} MB for {options.Seconds} s, with a checkpoint due every {every} s.");
        report.Notes.Add(memory.Note);
        return report;
    }

    private async Task<Result> MeasureAsync(IBenchSide side)
    {
        var workload = workloadOf(side.ConnectionString);
        options.Say("loading");
        double megabytes = await workload.LoadAsync();
        await side.SettleAsync(cancellation);

        // A slow disk would take minutes to fill the caches, and the run would measure that.
        options.Say("warming up");
        await workload.RunAsync(options.Clients[0], Math.Min(WarmUpSeconds, options.Seconds));
        await side.SettleAsync(cancellation);
        side.Disks.Limit(await side.ProcessesAsync());
        List<Turn> turns = [];
        foreach (int clients in options.Clients)
        {
            options.Say($"running with {Plural.Of(clients, "client")}");
            turns.Add(await TurnAsync(side, workload, clients));
        }

        var result = new Result(workload.Description, megabytes, turns, side.Disks.PrimarySharedMiB);
        side.Disks.Unthrottle();
        if (await workload.ViolationsAsync() is [_, ..] violations)
        {
            throw new CliException($"After the run, {side.Name} violates {string.Join(", ", violations)}; report this as a bug.");
        }

        return result;
    }

    private async Task<Turn> TurnAsync(IBenchSide side, IWorkload workload, int clients)
    {
        var run = await workload.RunAsync(clients, Math.Max(1, options.Seconds / Checkpoints));

        // On limited disks, standbys take minutes to catch up.
        bool countsApply = !workload.IsReadOnly && (options.Disks ?? DiskLimits.None) == DiskLimits.None;
        var before = countsApply ? await AppliedAsync(side) : null;
        var cost = await WorkCost.OfAsync(
            side, async () => (run = await workload.RunAsync(clients, options.Seconds)).Transactions, cancellation);
        return new Turn(run, cost, before is null ? null : (await AppliedAsync(side)).RatesSince(before));
    }

    private async Task<ApplyProgress> AppliedAsync(IBenchSide side)
    {
        await side.CatchUpAsync(cancellation);
        return await ApplyProgress.NowAsync(side, cancellation);
    }

    private sealed record Turn(WorkloadRun Run, WorkCost Cost, (double Busiest, double All)? Applied);

    private sealed record Result(string Workload, double Megabytes, List<Turn> Turns, double SharedMiB);
}
