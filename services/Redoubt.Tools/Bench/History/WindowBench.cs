using System.Diagnostics;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using static Redoubt.Tools.Bench.History.HistoryBench;

namespace Redoubt.Tools.Bench.History;

/// <summary>Measures commits and cold reads of a cluster with a full history window, against one without a window.</summary>
internal sealed class WindowBench(BenchRun run, int fillSeconds, int? limitMiB, int turns) : Measurement(run)
{
    private const int Clients = 16, HorizonAgeMs = 2_000, ShortestWindowSeconds = 60;
    private const string Peer = "no window";

    public async Task RunAsync()
    {
        // Any cluster keeps a minute, which is as long as the window that a benchmark can fill.
        var none = Options with { Tuning = new Dictionary<string, int> { ["REDOUBT_HORIZON_AGE_MS"] = HorizonAgeMs } };
        int windowSeconds = limitMiB is null ? Math.Max(ShortestWindowSeconds, fillSeconds) : (int)HistorySpec.DefaultLength.TotalSeconds;
        string? maxSize = limitMiB is null ? Unlimited.MaxSize : $"{limitMiB}Mi";
        var window = none with { History = new() { Window = $"{windowSeconds}s", MaxSize = maxSize } };
        await using var with = await StartRedoubtAsync(window, suffix: "-window");
        await using var without = await StartRedoubtAsync(none);
        List<BenchCluster> sides = [with, without];

        Say($"filling the window with {fillSeconds} s of pgbench on both sides");
        await Task.WhenAll(sides.Select(side => new PgBench(side.ConnectionString).InitializeAsync(Options.Scale, Cancellation)));
        if (limitMiB is { } mib)
        {
            await FillToLimitAsync(sides, mib);
        }

        await Task.WhenAll(sides.Select(side => side.SettleAsync(Cancellation)));
        await Task.WhenAll(sides.Select(side => new PgBench(side.ConnectionString).TransactionsAsync(Clients, fillSeconds, Cancellation)));
        await Task.WhenAll(sides.Select(side => side.CatchUpAsync(Cancellation)));
        if ((await with.StatusAsync()).History is { Bytes: { } bytes, FromLsn: { } from })
        {
            long wal = await LogEndAsync(with) - (long)Redoubt.Wal.Lsn.Parse(from).Value;
            Report.Add("stored per byte of WAL, pgbench", "bytes", (double)bytes / wal, label: "reported per byte of WAL, pgbench");
        }

        Say("commits and cold reads, in turns");
        var before = (await with.StatusAsync()).History;
        var commits = await Turns.TakeAloneAsync(sides, turns, async (side, _) =>
            (await new PgBench(side.ConnectionString).TransactionsAsync(Clients, Options.Seconds, Cancellation)).Tps);
        if (limitMiB is not null)
        {
            var after = (await with.StatusAsync()).History;
            Require(after?.LimitedBy == HistoryLimits.Size, "The window has not stayed at its size limit");
            Report.Notes.Add($"Bulk writes have filled the window to its limit of {limitMiB} MiB. "
                + $"During the commits, its start has moved from {before?.FromLsn} to {after!.FromLsn}.");
        }

        var reads = await Turns.TakeAloneAsync(sides, Runs, (side, _) => ReadColdAsync(side));
        Report.Add($"commits with a full window, {Clients} clients", "tps", commits[0].Zip(commits[1]), Peer);
        Report.Add("cold reads with a full window", "pages/s", reads[0].Zip(reads[1]), Peer);
        Report.Notes.Add($"The window is {windowSeconds} s, and pgbench at scale {Options.Scale} has filled {fillSeconds} s of it. "
            + $"The other side keeps {HorizonAgeMs / 1000} s. A cold read scans the accounts on a compute with an empty disk.");
    }

    /// <summary>Both sides take the same writes, until the window of the first one gives up its oldest history.</summary>
    private async Task FillToLimitAsync(List<BenchCluster> sides, int mib)
    {
        const int RoundMiB = 16, SpareRounds = 16;
        const string Round = """
            CREATE TABLE IF NOT EXISTS filler (t text) WITH (autovacuum_enabled = off);
            INSERT INTO filler SELECT repeat(md5(i::text), 32) FROM generate_series(1, 16000) i
            """;
        RequireFree(4L * mib * Options.Copies, "--window-mib");
        string? first = null;
        for (int round = 0; ; round++)
        {
            // A window reports its size limit a tenth before it drops anything, so its start must have moved too.
            var window = (await sides[0].StatusAsync()).History;
            first ??= window?.FromLsn;
            if (window?.LimitedBy == HistoryLimits.Size && window.FromLsn != first)
            {
                return;
            }

            Require(round < (mib / RoundMiB) + SpareRounds, $"The window does not reach its size limit ({window?.Message})");
            await Task.WhenAll(sides.Select(side => ExecuteAsync(side, Round)));
            await Task.WhenAll(sides.Select(side => side.CatchUpAsync(Cancellation)));
        }
    }

    private async Task<double> ReadColdAsync(BenchCluster side)
    {
        const string Scan = "SELECT pg_relation_size('pgbench_accounts') / 8192, sum(abalance) FROM pgbench_accounts";
        await side.CatchUpAsync(Cancellation);
        side.SetSelfWarming(false);
        await side.RestartComputeAsync(Cancellation, wipe: true);
        await ExecuteAsync(side, $"EXPLAIN {Scan}");
        var clock = Stopwatch.StartNew();
        return await QueryAsync<long>(side, Scan) / clock.Elapsed.TotalSeconds;
    }
}
