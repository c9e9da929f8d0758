using System.Diagnostics;
using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>A change stream into a folder: its throughput, latency and memory, and its cost to the primary.</summary>
internal static class StreamBench
{
    public const string Throughput = "throughput";
    public const string Latency = "latency";
    public const string Memory = "memory";
    public const string Cost = "cost";

    /// <summary>The values of <c>--part</c>.</summary>
    public static readonly string[] Parts = [Throughput, Latency, Memory, Cost];

    /// <summary>The table of all parts but <see cref="Cost"/>.</summary>
    public const string Table = "CREATE TABLE orders "
        + "(id bigint PRIMARY KEY, customer int NOT NULL, amount numeric(12, 2) NOT NULL, placed timestamptz NOT NULL, note text NOT NULL)";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    public static async Task<BenchReport> RunAsync(BenchOptions options, StreamBenchOptions own, CancellationToken cancellation)
    {
        if (own.Part is null or Throughput or Cost)
        {
            _ = PostgresBinaries.RequireClient(RecvLogical.Program, options.Postgres);
        }

        var report = new BenchReport("stream");
        (string Name, Func<Task> Run)[] parts =
        [
            (Throughput, () => BacklogBench.RunAsync(report, options, own.Rows, cancellation)),
            (Latency, () => EventLatency.RunAsync(report, options, own.Rate, cancellation)),
            (Memory, () => LargeTransactionBench.RunAsync(report, options, cancellation)),
            (Cost, () => PrimaryCostBench.RunAsync(report, options, own.Rounds, cancellation)),
        ];
        foreach (var (_, run) in parts.Where(part => own.Part is null || part.Name == own.Part))
        {
            await run();
        }

        return report;
    }

    /// <summary>The options of a cluster with that <c>wal_level</c>.</summary>
    public static BenchOptions WithWalLevel(BenchOptions options, string level = "logical") =>
        options with { Settings = new Dictionary<string, string>(options.Settings) { ["wal_level"] = level } };

    /// <summary>Inserts the rows of <see cref="Table"/> between two SQL expressions, with notes of so many times 32 bytes.</summary>
    public static string Insert(string first, string last, int noteParts = 2) =>
        $"INSERT INTO orders SELECT g, g % 100000, g % 100000 / 100.0, now(), repeat(md5(g::text), {noteParts}) "
        + $"FROM generate_series({first}, {last}) g";

    /// <exception cref="CliException">The disk has no space for so many MiB.</exception>
    public static void RequireSpace(long mib, string option)
    {
        long free = NativeFile.Room(RepositoryLayout.Home).Free >> 20;
        if (mib > free)
        {
            throw new CliException($"This needs {mib} MiB, and {RepositoryLayout.Home} has {free} MiB free; lower {option} or --copies.");
        }
    }

    /// <summary>Waits for a condition.</summary>
    /// <exception cref="CliException">It did not come.</exception>
    public static async Task UntilAsync(Func<Task<bool>> condition, string what, CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); !await condition(); await Task.Delay(200, cancellation))
        {
            if (clock.Elapsed > Deadline)
            {
                throw new CliException($"The benchmark waited {Deadline.TotalMinutes:0} minutes for {what}; report this as a bug.");
            }
        }
    }
}
