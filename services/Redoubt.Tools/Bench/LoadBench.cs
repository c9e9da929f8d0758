using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres;
using Redoubt.Tools.Bench.Costs;
using Redoubt.Tools.Bench.Disks;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>
/// COPY of much data, then CREATE INDEX and UPDATE on it, beside a stock primary with as many durable copies: speed, Redoubt's memory,
/// and what a session waits that reads another table meanwhile. One side is gone when the other starts. Both servers are started again
/// before the load, so that the reads find nothing in shared buffers: Redoubt has those pages in storage only.
/// On limited disks, stock has three servers whatever the number of copies, and every server has the same memory.
/// </summary>
internal static class LoadBench
{
    /// <summary>The UPDATE takes the table's first 512 MiB: a row costs several times what it costs COPY.</summary>
    private const int MostUpdatedPages = 65_536;

    /// <summary>Storage returns its memory within about 11 s after its work has ended.</summary>
    private static readonly TimeSpan IdleFor = TimeSpan.FromSeconds(20);

    private sealed record Step(
        double Megabytes, double Seconds, double LogMiB, IReadOnlyDictionary<string, RoleUsage> Roles, LatencyFigures Reads,
        double SettledSeconds)
    {
        /// <summary>For each MB, until all copies have applied it; null where the servers share a disk.</summary>
        public WorkCost? Cost { get; init; }

        public double Speed => Megabytes / Seconds;

        public double? Cpu(params ReadOnlySpan<string> roles) => RoleParts.Sum(Roles, r => r.CpuSeconds, roles);
    }

    /// <param name="options">Its first size is that of the load.</param>
    /// <param name="memory">Of each server on limited disks; null without limits.</param>
    /// <param name="compression">A <c>wal_compression</c> with which Redoubt is measured once more; null: none.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task<BenchReport> RunAsync(
        BenchOptions options, MemoryBudget? memory, string? compression, CancellationToken cancellation)
    {
        int mib = options.MiB[0];
        string bin = await PostgresBinaries.EnsureAsync(options.Postgres, cancellation: cancellation);
        if (compression is not null && WalCompressors.OrOff(compression, bin) != compression)
        {
            throw new CliException($"The PostgreSQL in {bin} is built without {compression}; use off or pglz.", CliException.WrongUsage);
        }

        var sides = memory is null ? (Redoubt: options, Stock: options.ReusingWalFiles) : AgainstThreeServers.SidesOf(options, memory);
        string peer = sides.Stock.Peer;
        var (((ours, (agent, storage, idle)), other), theirs) = await options.InTurnAsync(
            () => options.InTurnAsync(
                () => MeasureRedoubtAsync(sides.Redoubt, memory, IdleFor, cancellation),
                async () => compression is null ? null
                    : (await MeasureRedoubtAsync(
                        sides.Redoubt.With(WalCompression.Parameter, compression), memory, TimeSpan.Zero, cancellation)).Steps),
            async () =>
            {
                options.Say($"starting a stock PostgreSQL {options.Postgres}");
                await using var stock = await StockCluster.StartAsync(sides.Stock, cancellation);
                await ReadProber.PrepareAsync(stock.ConnectionString, cancellation);
                await stock.AddStandbysAsync(cancellation);
                return await MeasureAsync(stock, options, memory, cancellation);
            });

        var report = new BenchReport("load");
        string[] names = [$"COPY of {mib} MiB", "CREATE INDEX", "bulk UPDATE"];
        for (int i = 0; i < names.Length; i++)
        {
            report.Add(names[i], "MB/s", ours[i].Speed, theirs[i].Speed, peer);
            AddTimes(report, names[i], ours[i], theirs[i]);
            report.AddPart(names[i], "reads of another session", "", ours[i].Reads.Count, theirs[i].Reads.Count, label: "concurrent reads");
            report.AddPart(names[i], "a read of another session, median", "ms", ours[i].Reads.MedianMs, theirs[i].Reads.MedianMs,
                label: "concurrent read latency, p50");
            report.AddPart(names[i], "a read of another session, p99", "ms", ours[i].Reads.P99Ms, theirs[i].Reads.P99Ms,
                label: "concurrent read latency, p99");
        }

        foreach (var (step, our, their) in names.Zip(ours, theirs))
        {
            if ((our.Cost, their.Cost) is ({ } ourCost, { } theirCost))
            {
                WorkCost.ReportTotals(report, $"{step}, for each MB", ourCost, theirCost, peer);
            }
        }

        foreach (var (step, our, their) in names.Zip(ours, other ?? []))
        {
            string name = $"{step}, against {WalCompression.Parameter} = {compression}";
            report.Add(name, "MB/s", our.Speed, their.Speed, $"Redoubt with {compression}");
            AddTimes(report, name, our, their);
        }

        report.Add("longest read of another session", "ms", ours.Max(s => s.Reads.LongestMs), theirs.Max(s => s.Reads.LongestMs), peer,
            label: "concurrent read latency, maximum");
        report.Add("most memory the agent had", "MiB", agent, label: "peak memory of the agent");
        report.Add("most memory a storage process had", "MiB", storage, label: "peak memory of a storage process");
        report.Add("memory of an idle storage process", "MiB", idle);
        report.Notes.Add("MB/s refer to COPY's input (10^6 bytes), also for CREATE INDEX and for the rows that UPDATE changes. "
            + "COPY includes its commit. Peak memory is the largest resident size (VmHWM) since the process started. "
            + $"Idle memory is the largest resident size (VmRSS) {IdleFor.TotalSeconds:0} s after the last step, with PostgreSQL running.");
        report.Notes.Add($"wal_compression is {WalCompressors.OrOff(WalCompression.Default, bin)} on Redoubt, "
            + $"and {WalCompressors.OrOff(WalCompression.Lz4, bin)} on stock.");
        if (memory is not null)
        {
            report.Notes.Add(memory.Note);
        }

        return report;
    }

    private static void AddTimes(BenchReport report, string of, Step our, Step their)
    {
        report.AddPart(of, "time", "s", our.Seconds, their.Seconds);
        report.AddPart(of, "time until all copies have applied it, with a checkpoint", "s", our.SettledSeconds, their.SettledSeconds);
        report.AddPart(of, "log written", "MiB", our.LogMiB, their.LogMiB, label: "WAL written");
        RoleParts.Add(report, of, "processor", "s", roles => our.Cpu(roles), roles => their.Cpu(roles), label: "CPU time");
    }

    private static async Task<(Step[] Steps, (double Agent, double Storage, double Idle) Memory)> MeasureRedoubtAsync(
        BenchOptions options, MemoryBudget? memory, TimeSpan idleFor, CancellationToken cancellation)
    {
        options.Say($"starting Redoubt{(options.Settings.TryGetValue(WalCompression.Parameter, out string? own) ? $" (WAL: {own})" : "")}");
        await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
        await ReadProber.PrepareAsync(redoubt.ConnectionString, cancellation);
        await redoubt.RestartComputeAsync(cancellation);
        var steps = await MeasureAsync(redoubt, options, memory, cancellation);
        var (agent, storage) = await redoubt.MemoryAsync("VmHWM");
        await Task.Delay(idleFor, cancellation);
        return (steps, (agent, storage, (await redoubt.MemoryAsync("VmRSS")).Storage));
    }

    private static Task<Step[]> MeasureAsync(IBenchSide side, BenchOptions options, MemoryBudget? memory, CancellationToken cancellation) =>
        memory?.WithinAsync(side, () => StepsAsync(side, options, cancellation)) ?? StepsAsync(side, options, cancellation);

    private static async Task<Step[]> StepsAsync(IBenchSide side, BenchOptions options, CancellationToken cancellation)
    {
        var (mib, say) = (options.MiB[0], options.Say);
        await BenchSql.ExecuteAsync(side.ConnectionString, CopyRows.Table, cancellation);
        await side.SettleAsync(cancellation);
        side.Disks.Limit(await side.ProcessesAsync());
        await using var prober = await ReadProber.StartAsync(side.ConnectionString, cancellation);
        await using var connection = new NpgsqlConnection(side.ConnectionString);
        await connection.OpenAsync(cancellation);
        var copy = await CountedAsync(() => CopyRows.SendAsync(connection, (long)mib << 20, cancellation));
        say($"COPY {copy.Seconds:0.0} s, {copy.Speed:0} MB/s, maximum read latency {copy.Reads.LongestMs:0} ms");
        var index = await CountedAsync(() => ExecuteAsync(connection, CopyRows.Index, cancellation));
        say($"CREATE INDEX {index.Seconds:0.0} s, maximum read latency {index.Reads.LongestMs:0} ms");

        // With the index, the UPDATE would measure inserts at its random places.
        await ExecuteAsync(connection, "DROP INDEX load_key", cancellation);
        await side.SettleAsync(cancellation);
        string sql = $"{CopyRows.Update("load")} WHERE ctid < '({MostUpdatedPages},0)'";
        long rows = 0;
        var update = await CountedAsync(async () => rows = await ExecuteAsync(connection, sql, cancellation));
        say($"UPDATE of {rows:N0} rows {update.Seconds:0.0} s, maximum read latency {update.Reads.LongestMs:0} ms");
        double updated = rows * CopyRows.RowBytes / 1e6;
        return [copy, index, update with { Megabytes = updated, Cost = update.Cost is { } cost ? cost with { Units = updated } : null }];

        async Task<Step> CountedAsync(Func<Task> work)
        {
            // Traffic through the zones' relay would not be counted.
            if (options.Disks is null || options.Zones is not null)
            {
                return await StepAsync(side, prober, mib, work, cancellation);
            }

            Step? step = null;
            var used = await WorkCost.OfAsync(
                side, async () => (step = await StepAsync(side, prober, mib, work, cancellation)).Megabytes, cancellation);
            return step! with { Cost = used };
        }
    }

    private static async Task<Step> StepAsync(IBenchSide side, ReadProber prober, int mib, Func<Task> work, CancellationToken cancellation)
    {
        var processes = await side.ProcessesAsync();
        long log = await BenchSql.LogEndAsync(side.ConnectionString, cancellation);
        var before = UsageSnapshot.Take(processes, new HashSet<int>());
        _ = prober.Take();
        long begin = Stopwatch.GetTimestamp();
        await work();
        double seconds = Stopwatch.GetElapsedTime(begin).TotalSeconds;
        var reads = prober.Take();
        var used = UsageSnapshot.Between(before, UsageSnapshot.Take(processes, new HashSet<int>()));
        double written = await BenchSql.LogEndAsync(side.ConnectionString, cancellation) - log;

        // What a side has put off must not slow its next step, and must not go unseen.
        await side.SettleAsync(cancellation);
        return new Step(mib * 1.048576, seconds, written / (1 << 20), used, reads, Stopwatch.GetElapsedTime(begin).TotalSeconds);
    }

    private static async Task<int> ExecuteAsync(NpgsqlConnection connection, string sql, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 0 };
        return await command.ExecuteNonQueryAsync(cancellation);
    }
}
