using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Bench.Streams;

/// <summary><c>bench stream</c>: measures a change stream's throughput, latency and memory, and its cost to the primary.</summary>
internal sealed class StreamBench(BenchRun run) : Measurement(run.With("wal_level", "logical"))
{
    /// <summary>Creates the table that all parts except <see cref="Cost"/> use.</summary>
    public const string Table = "CREATE TABLE orders "
        + "(id bigint PRIMARY KEY, customer int NOT NULL, amount numeric(12, 2) NOT NULL, placed timestamptz NOT NULL, note text NOT NULL)";

    private const string Throughput = "throughput", Latency = "latency", Memory = "memory", Cost = "cost";
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    private static readonly NumberOption Rows =
        new("--rows", "Number of rows in the snapshot and in the backlog.", 1_000_000, 500_000_000, Least: 100, Parts: [Throughput]);

    private static readonly NumberOption Rate =
        new("--rate", "Commits per second at which the latency is measured.", 200, Most: 10_000, Parts: [Latency]);

    private static readonly NumberOption Size = NumberOption.MiB("--mb", "Size of the large transaction in MiB.", 1024, Memory);

    private static readonly NumberOption Rounds =
        new("--rounds", "Number of pgbench turns on each cluster.", 3, Most: 1000, Parts: [Cost]);

    private static readonly ChoiceOption Part = ChoiceOption.OnePart(
        [Throughput, Latency, Memory, Cost],
        "throughput: rows per second of a snapshot and of a backlog; latency: commit to event; "
            + "memory: one large transaction; cost: the primary's throughput, CPU time and WAL.");

    public static Benchmark Declaration => new("stream", run => new StreamBench(run).RunAsync())
    {
        Summary = "Measure a change stream's throughput against pg_recvlogical, its latency, memory and cost to the primary.",
        Example = "--part throughput",
        Options = [NumberOption.Seconds(5, Latency, Cost), Rows, Rate, Size, Rounds, Part],
    };

    public Task RunAsync()
    {
        if (Has(Throughput, Cost))
        {
            _ = PostgresBinaries.RequireClient(RecvLogical.Program, Options.Postgres);
        }

        return RunPartsAsync(
            (Throughput, () => new BacklogBench(Run).RunAsync(Value(Rows))),
            (Latency, new EventLatency(Run, Value(Rate)).RunAsync),
            (Memory, new LargeTransactionBench(Run, Value(Size)).RunAsync),
            (Cost, new PrimaryCostBench(Run, Value(Rounds)).RunAsync));
    }

    /// <summary>Inserts the rows of <see cref="Table"/> between two SQL expressions, with notes of this many times 32 bytes.</summary>
    public static string Insert(string first, string last, int noteParts = 2) =>
        $"INSERT INTO orders SELECT g, g % 100000, g % 100000 / 100.0, now(), repeat(md5(g::text), {noteParts}) "
        + $"FROM generate_series({first}, {last}) g";

    public static async Task UntilAsync(Func<Task<bool>> condition, string what, CancellationToken cancellation)
    {
        if (!await Polling.UntilAsync(condition, TimeSpan.FromMilliseconds(200), Deadline, cancellation))
        {
            throw new CliException($"The benchmark waited {Deadline.TotalMinutes:0} minutes for {what}", "report this as a bug.");
        }
    }
}
