using System.Diagnostics;
using Redoubt.Control.Postgres;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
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
internal sealed class LoadBench(BenchRun run) : Measurement(run)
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

    private static readonly NumberOption Size = NumberOption.MiB("--mb", "Data size in MiB.", 2048);

    private static readonly ChoiceOption Compression = new(
        "--against-wal-compression",
        "Also compare Redoubt with itself under this wal_compression.",
        [WalCompression.Off, WalCompression.Pglz, WalCompression.Lz4, WalCompression.Zstd]);

    public static Benchmark Declaration => new(
        "load", run => DiskOptions.WithinLimitsAsync(run, limited => new LoadBench(limited).RunAsync()))
    {
        Summary = "Measure COPY, CREATE INDEX, a bulk UPDATE, memory and concurrent read latency, against stock with as many copies. "
            + "On limited disks, stock has three servers.",
        Example = "--mb 2048",
        Options = [Size, Compression, .. DiskOptions.All],
        Repetitions = 3,
        CopiesForZoneDelay = 3,
    };

    public async Task RunAsync()
    {
        var memory = Options.Disks is null ? null : DiskOptions.MemoryOf(Run);
        if (memory is null)
        {
            Run.WarnNoEffect("without limited disks", DiskOptions.Buffers);
        }

        int mib = Value(Size);
        string? compression = Value(Compression).SingleOrDefault();
        string bin = await PostgresBinaries.EnsureAsync(Options.Postgres, cancellation: Cancellation);
        if (compression is not null && WalCompressors.OrOff(compression, bin) != compression)
        {
            throw CliException.Usage($"The PostgreSQL in {bin} is built without {compression}", "use off or pglz.");
        }

        var sides = memory is null ? (Redoubt: Options, Stock: Options.ReusingWalFiles) : AgainstThreeServers.SidesOf(Options, memory);
        string peer = sides.Stock.Peer;
        var (((ours, (agent, storage, idle)), other), theirs) = await Run.InTurnAsync(
            () => Run.InTurnAsync(
                () => MeasureRedoubtAsync(sides.Redoubt, memory, IdleFor),
                async () => compression is null ? null
                    : (await MeasureRedoubtAsync(sides.Redoubt.With(WalCompression.Parameter, compression), memory, TimeSpan.Zero)).Steps),
            async () =>
            {
                Say($"starting a stock PostgreSQL {Options.Postgres}");
                await using var stock = await StartStockAsync(sides.Stock);
                await ReadProber.PrepareAsync(stock.ConnectionString, Cancellation);
                await stock.AddStandbysAsync(Cancellation);
                return await MeasureAsync(stock, memory);
            });

        string[] names = [$"COPY of {mib} MiB", "CREATE INDEX", "bulk UPDATE"];
        for (int i = 0; i < names.Length; i++)
        {
            Report.Add(names[i], "MB/s", ours[i].Speed, theirs[i].Speed, peer);
            AddTimes(names[i], ours[i], theirs[i]);
            Report.AddPart(names[i], "reads of another session", "", ours[i].Reads.Count, theirs[i].Reads.Count, label: "concurrent reads");
            Report.AddPart(names[i], "a read of another session, median", "ms", ours[i].Reads.MedianMs, theirs[i].Reads.MedianMs,
                label: "concurrent read latency, p50");
            Report.AddPart(names[i], "a read of another session, p99", "ms", ours[i].Reads.P99Ms, theirs[i].Reads.P99Ms,
                label: "concurrent read latency, p99");
        }

        foreach (var (step, our, their) in names.Zip(ours, theirs))
        {
            if ((our.Cost, their.Cost) is ({ } ourCost, { } theirCost))
            {
                WorkCost.ReportTotals(Report, $"{step}, for each MB", ourCost, theirCost, peer);
            }
        }

        foreach (var (step, our, their) in names.Zip(ours, other ?? []))
        {
            string name = $"{step}, against {WalCompression.Parameter} = {compression}";
            Report.Add(name, "MB/s", our.Speed, their.Speed, $"Redoubt with {compression}");
            AddTimes(name, our, their);
        }

        Report.Add("longest read of another session", "ms", ours.Max(s => s.Reads.LongestMs), theirs.Max(s => s.Reads.LongestMs), peer,
            label: "concurrent read latency, maximum");
        Report.Add("most memory the agent had", "MiB", agent, label: "peak memory of the agent");
        Report.Add("most memory a storage process had", "MiB", storage, label: "peak memory of a storage process");
        Report.Add("memory of an idle storage process", "MiB", idle);
        Report.Notes.Add("MB/s refer to COPY's input (10^6 bytes), also for CREATE INDEX and for the rows that UPDATE changes. "
            + "COPY includes its commit. Peak memory is the largest resident size (VmHWM) since the process started. "
            + $"Idle memory is the largest resident size (VmRSS) {IdleFor.TotalSeconds:0} s after the last step, with PostgreSQL running.");
        Report.Notes.Add($"wal_compression is {WalCompressors.OrOff(WalCompression.Default, bin)} on Redoubt, "
            + $"and {WalCompressors.OrOff(WalCompression.Lz4, bin)} on stock.");
        if (memory is not null)
        {
            Report.Notes.Add(memory.Note);
        }
    }

    private void AddTimes(string of, Step our, Step their)
    {
        Report.AddPart(of, "time", "s", our.Seconds, their.Seconds);
        Report.AddPart(of, "time until all copies have applied it, with a checkpoint", "s", our.SettledSeconds, their.SettledSeconds);
        Report.AddPart(of, "log written", "MiB", our.LogMiB, their.LogMiB, label: "WAL written");
        RoleParts.Add(Report, of, "processor", "s", roles => our.Cpu(roles), roles => their.Cpu(roles), label: "CPU time");
    }

    private async Task<(Step[] Steps, (double Agent, double Storage, double Idle) Memory)> MeasureRedoubtAsync(
        BenchOptions ours, MemoryBudget? memory, TimeSpan idleFor)
    {
        Say($"starting Redoubt{(ours.Settings.TryGetValue(WalCompression.Parameter, out string? own) ? $" (WAL: {own})" : "")}");
        await using var redoubt = await StartRedoubtAsync(ours);
        await ReadProber.PrepareAsync(redoubt.ConnectionString, Cancellation);
        await redoubt.RestartComputeAsync(Cancellation);
        var steps = await MeasureAsync(redoubt, memory);
        var (agent, storage) = await redoubt.MemoryAsync("VmHWM");
        await Task.Delay(idleFor, Cancellation);
        return (steps, (agent, storage, (await redoubt.MemoryAsync("VmRSS")).Storage));
    }

    private Task<Step[]> MeasureAsync(IBenchSide side, MemoryBudget? memory) =>
        memory?.WithinAsync(side, () => StepsAsync(side)) ?? StepsAsync(side);

    private async Task<Step[]> StepsAsync(IBenchSide side)
    {
        int mib = Value(Size);
        await ExecuteAsync(side, CopyRows.Table);
        await side.SettleAsync(Cancellation);
        side.Disks.Limit(await side.ProcessesAsync());
        await using var prober = await ReadProber.StartAsync(side.ConnectionString, Cancellation);
        await using var connection = await BenchSql.ConnectAsync(side.ConnectionString, Cancellation);
        var copy = await CountedAsync(() => CopyRows.SendAsync(connection, (long)mib << 20, Cancellation));
        Say($"COPY {copy.Seconds:0.0} s, {copy.Speed:0} MB/s, maximum read latency {copy.Reads.LongestMs:0} ms");
        var index = await CountedAsync(() => connection.ExecuteAsync(CopyRows.Index, Cancellation));
        Say($"CREATE INDEX {index.Seconds:0.0} s, maximum read latency {index.Reads.LongestMs:0} ms");

        // With the index, the UPDATE would measure inserts at its random places.
        await connection.ExecuteAsync("DROP INDEX load_key", Cancellation);
        await side.SettleAsync(Cancellation);
        await using var command = connection.Command($"{CopyRows.Update("load")} WHERE ctid < '({MostUpdatedPages},0)'");
        long rows = 0;
        var update = await CountedAsync(async () => rows = await command.ExecuteNonQueryAsync(Cancellation));
        Say($"UPDATE of {rows:N0} rows {update.Seconds:0.0} s, maximum read latency {update.Reads.LongestMs:0} ms");
        double updated = rows * CopyRows.RowBytes / 1e6;
        return [copy, index, update with { Megabytes = updated, Cost = update.Cost is { } cost ? cost with { Units = updated } : null }];

        async Task<Step> CountedAsync(Func<Task> work)
        {
            // Traffic through the zones' relay would not be counted.
            if (Options.Disks is null || Options.Zones is not null)
            {
                return await StepAsync(side, prober, mib, work);
            }

            Step? step = null;
            var used = await WorkCost.OfAsync(
                side, async () => (step = await StepAsync(side, prober, mib, work)).Megabytes, Cancellation);
            return step! with { Cost = used };
        }
    }

    private async Task<Step> StepAsync(IBenchSide side, ReadProber prober, int mib, Func<Task> work)
    {
        var processes = await side.ProcessesAsync();
        long log = await LogEndAsync(side);
        var before = UsageSnapshot.Take(processes);
        _ = prober.Take();
        long begin = Stopwatch.GetTimestamp();
        await work();
        double seconds = Stopwatch.GetElapsedTime(begin).TotalSeconds;
        var reads = prober.Take();
        var used = UsageSnapshot.Between(before, UsageSnapshot.Take(processes));
        double written = await LogEndAsync(side) - log;

        // What a side has put off must not slow its next step, and must not go unseen.
        await side.SettleAsync(Cancellation);
        return new Step(mib * 1.048576, seconds, written / (1 << 20), used, reads, Stopwatch.GetElapsedTime(begin).TotalSeconds);
    }
}
