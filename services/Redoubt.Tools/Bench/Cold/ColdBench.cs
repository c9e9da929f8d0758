using Redoubt.CommandLine;

namespace Redoubt.Tools.Bench.Cold;

/// <summary><c>bench cold</c>: measures the cost of an empty or too small cache, against the same cluster with a warm one.</summary>
internal sealed class ColdBench(BenchRun run) : Measurement(run.With("shared_buffers", "32MB").With("autovacuum", "off"))
{
    public const string Peer = "the same cluster, warm";

    private const string Scan = "scan";
    private const string Random = "random";
    private const string Warm = "warm";

    private static readonly NumberOption Seconds = NumberOption.Seconds(5);

    private static readonly ChoiceOption Part = ChoiceOption.OnePart(
        [Scan, Random, Warm],
        "scan: a sequential scan with an empty cache; random: reads by primary key that mostly miss the cache; "
            + "warm: the time until a new compute has 80% of its warm throughput.");

    public static NumberOption Size { get; } = NumberOption.MiB("--mb", "Size of the table, and of the working set, in MiB.", 512);

    public static Benchmark Declaration => new("cold", run => new ColdBench(run).RunAsync())
    {
        Summary = "Measure a scan, random reads and the time to warm with a cold cache, against the same cluster with a warm one.",
        Example = "--mb 512 --part scan",
        Options = [Seconds, Size, Part],
    };

    /// <exception cref="CliException">The verification of the cluster after a part has failed.</exception>
    public async Task RunAsync()
    {
        if (Run.Parts is [Scan] && Run.IsGiven(Seconds))
        {
            throw CliException.Usage("A scan takes as long as it takes", "leave out --seconds, and set its size with --mb.");
        }

        await using var cluster = await StartRedoubtAsync();
        var accounts = new AccountsTable(cluster, Say);

        // The random reads come last, because they shrink the cache and may load another table.
        await RunPartAsync(Scan, new ColdScan(Run, cluster, accounts).RunAsync);
        await RunPartAsync(Warm, new TimeToWarm(Run, cluster, accounts).RunAsync);
        await RunPartAsync(Random, new RandomReads(Run, cluster, accounts).RunAsync);
        Report.Notes.Add("Shared buffers are 32 MB on both sides. The cluster verified clean after each part.");

        async Task RunPartAsync(string name, Func<Task> measure)
        {
            if (Has(name))
            {
                await measure();
                Say($"{name}: verifying the cluster");
                await cluster.VerifyAsync(Say, Cancellation);
            }
        }
    }
}
