using System.Diagnostics;
using Npgsql;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>
/// COPY of much data and CREATE INDEX on it, beside a stock primary with as many durable copies: speed, Redoubt's memory, and what a session waits that
/// reads another table meanwhile. One side is gone when the other starts. Both servers are started again before the load, so that
/// the reads find nothing in shared buffers: Redoubt has those pages in storage only.
/// </summary>
internal static class LoadBench
{
    private sealed record Step(
        double Seconds, double LogMiB, IReadOnlyDictionary<string, RoleUsage> Roles, LatencyFigures Reads, double SettledSeconds)
    {
        public double? Cpu(params ReadOnlySpan<string> roles) => RoleParts.Sum(Roles, r => r.CpuSeconds, roles);
    }

    public static async Task<BenchReport> RunAsync(BenchOptions options, CancellationToken cancellation)
    {
        int mib = options.MiB[0];
        var ((ours, (agent, storage)), theirs) = await options.InTurnAsync(
            async () =>
            {
                options.Say("starting Redoubt");
                await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
                await ReadProber.PrepareAsync(redoubt.ConnectionString, cancellation);
                await redoubt.RestartComputeAsync(cancellation);
                return (await MeasureAsync(redoubt, mib, options.Say, cancellation), await redoubt.MemoryAsync("VmHWM"));
            },
            async () =>
            {
                // A server that has run for a while reuses WAL files. A new one would write each twice, first with zeros.
                options.Say($"starting a stock PostgreSQL {options.Postgres}");
                var settings = new Dictionary<string, string>(options.Settings) { ["wal_init_zero"] = "off" };
                await using var stock = await StockCluster.StartAsync(options with { Settings = settings }, cancellation);
                await ReadProber.PrepareAsync(stock.ConnectionString, cancellation);
                await stock.AddStandbysAsync(cancellation);
                return await MeasureAsync(stock, mib, options.Say, cancellation);
            });

        var report = new BenchReport("load");
        string[] names = [$"COPY of {mib} MiB", "CREATE INDEX"];
        for (int i = 0; i < names.Length; i++)
        {
            report.Add(names[i], "MB/s", Megabytes(mib) / ours[i].Seconds, Megabytes(mib) / theirs[i].Seconds, options.Peer);
            report.AddPart(names[i], "time", "s", ours[i].Seconds, theirs[i].Seconds);
            report.AddPart(
                names[i], "time until all copies have applied it, with a checkpoint", "s", ours[i].SettledSeconds, theirs[i].SettledSeconds);
            report.AddPart(names[i], "log written", "MiB", ours[i].LogMiB, theirs[i].LogMiB, label: "WAL written");
            Step our = ours[i], their = theirs[i];
            RoleParts.Add(report, names[i], "processor", "s", roles => our.Cpu(roles), roles => their.Cpu(roles), label: "CPU time");
            report.AddPart(names[i], "reads of another session", "", ours[i].Reads.Count, theirs[i].Reads.Count, label: "concurrent reads");
            report.AddPart(names[i], "a read of another session, median", "ms", ours[i].Reads.MedianMs, theirs[i].Reads.MedianMs,
                label: "concurrent read latency, p50");
            report.AddPart(names[i], "a read of another session, p99", "ms", ours[i].Reads.P99Ms, theirs[i].Reads.P99Ms,
                label: "concurrent read latency, p99");
        }

        report.Add("longest read of another session", "ms", ours.Max(s => s.Reads.LongestMs), theirs.Max(s => s.Reads.LongestMs), options.Peer,
            label: "concurrent read latency, maximum");
        report.Add("most memory the agent had", "MiB", agent, label: "peak memory of the agent");
        report.Add("most memory a storage process had", "MiB", storage, label: "peak memory of a storage process");
        report.Notes.Add("MB/s refer to COPY's input (10^6 bytes), also for CREATE INDEX. COPY includes its commit. Memory is the peak resident size (VmHWM) since the process started.");
        return report;
    }

    private static async Task<Step[]> MeasureAsync(IBenchSide side, int mib, Action<string> say, CancellationToken cancellation)
    {
        await BenchSql.ExecuteAsync(side.ConnectionString, CopyRows.Table, cancellation);
        await side.SettleAsync(cancellation);
        await using var prober = await ReadProber.StartAsync(side.ConnectionString, cancellation);
        await using var connection = new NpgsqlConnection(side.ConnectionString);
        await connection.OpenAsync(cancellation);
        var copy = await StepAsync(side, prober, () => CopyRows.SendAsync(connection, (long)mib << 20, cancellation), cancellation);
        say($"COPY {copy.Seconds:0.0} s, {Megabytes(mib) / copy.Seconds:0} MB/s, maximum read latency {copy.Reads.LongestMs:0} ms");
        var index = await StepAsync(side, prober, () => IndexAsync(connection, cancellation), cancellation);
        say($"CREATE INDEX {index.Seconds:0.0} s, maximum read latency {index.Reads.LongestMs:0} ms");
        return [copy, index];
    }

    private static async Task<Step> StepAsync(IBenchSide side, ReadProber prober, Func<Task> work, CancellationToken cancellation)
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
        return new Step(seconds, written / (1 << 20), used, reads, Stopwatch.GetElapsedTime(begin).TotalSeconds);
    }

    private static async Task IndexAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand(CopyRows.Index, connection) { CommandTimeout = 0 };
        await command.ExecuteNonQueryAsync(cancellation);
    }

    private static double Megabytes(int mib) => mib * 1.048576;
}
