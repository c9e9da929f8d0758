namespace Redoubt.Tools.Bench.Cold;

/// <summary>What an empty or too small cache costs. The baseline is the same cluster with the pages on the compute's disk.</summary>
internal static class ColdBench
{
    /// <summary>What every row is compared with.</summary>
    public const string Peer = "the same cluster, warm";

    /// <summary>The values of <c>--part</c>.</summary>
    public static readonly string[] Parts = [Scan, Random, Warm];

    private const string Scan = "scan";
    private const string Random = "random";
    private const string Warm = "warm";

    /// <param name="options">The table has the first size.</param>
    /// <param name="only">One of <see cref="Parts"/>; null: all.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="CliException">The cluster does not verify after a part.</exception>
    public static async Task<BenchReport> RunAsync(BenchOptions options, string? only, CancellationToken cancellation)
    {
        options = options with
        {
            Settings = new Dictionary<string, string>(options.Settings) { ["shared_buffers"] = "32MB", ["autovacuum"] = "off" },
        };
        var report = new BenchReport("cold");
        await using var cluster = await BenchCluster.StartAsync(options, cancellation);
        var accounts = new AccountsTable(cluster, options.Say);

        // Random reads come last: they limit the cache, and may need another table.
        (string Name, Func<Task> Run)[] parts =
        [
            (Scan, () => new ColdScan(cluster, accounts, options).RunAsync(report, cancellation)),
            (Warm, () => new TimeToWarm(cluster, accounts, options).RunAsync(report, cancellation)),
            (Random, () => new RandomReads(cluster, accounts, options).RunAsync(report, cancellation)),
        ];
        foreach (var (name, run) in parts.Where(part => only is null || part.Name == only))
        {
            await run();
            options.Say($"{name}: verifying the cluster");
            await cluster.VerifyAsync(options.Say, cancellation);
        }

        report.Notes.Add("Shared buffers are 32 MB on both sides. The cluster verified clean after each part.");
        return report;
    }
}
