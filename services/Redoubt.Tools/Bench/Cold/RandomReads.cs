using Redoubt.Local;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>Reads by primary key through a full cache that is much smaller than the table, and the same with all of it cached.</summary>
internal sealed class RandomReads(BenchCluster cluster, AccountsTable accounts, BenchOptions options)
{
    private const int LeastCacheMiB = 128;
    private const int LeastTableMiB = 2 * LeastCacheMiB;
    private const int PagesOfMiB = 128;
    private const string Many = "random reads, 16 clients";
    private const string One = "latency of a read, 1 client";

    public async Task RunAsync(BenchReport report, CancellationToken cancellation)
    {
        // A small table would fit the smallest cache. Pages a tenth full make a larger one that loads as quickly.
        bool isSparse = options.MiB[0] < LeastTableMiB;
        await accounts.EnsureAsync(Math.Max(options.MiB[0], LeastTableMiB), isSparse ? 10 : 100, cancellation);
        cluster.SetSelfWarming(false);

        options.Say("random: with all pages cached");
        await cluster.RestartComputeAsync(cancellation, wipe: true);
        await accounts.PrewarmAsync(accounts.Scale, cancellation);
        var warm = await ReadAsync(ReadTurn.Clients, evictedFirst: 0, cancellation);
        var warmAlone = await ReadAsync(1, evictedFirst: 0, cancellation);

        int cache = Math.Max(LeastCacheMiB, options.MiB[0] / 4);
        options.Say($"random: with a cache of {cache} MiB");
        cluster.SetCacheSize(cache);
        await cluster.RestartComputeAsync(cancellation, wipe: true);
        var cold = await ReadAsync(ReadTurn.Clients, evictedFirst: cache * PagesOfMiB / 4, cancellation);
        var coldAlone = await ReadAsync(1, evictedFirst: 0, cancellation);
        if (cold.Cost.Pages.Misses == 0 || coldAlone.Cost.Pages.Misses == 0)
        {
            throw new CliException("No read missed the cache, so a miss cannot be measured; use a larger --seconds.");
        }

        AddThroughput(report, cold, warm);
        report.Add(One, "us", 1e6 / coldAlone.Tps, 1e6 / warmAlone.Tps, ColdBench.Peer);
        report.AddPart(One, "misses per transaction", "pages", coldAlone.MissesEach, warmAlone.MissesEach);
        report.Add("latency of a miss, 1 client", "us", ((1e6 / coldAlone.Tps) - (1e6 / warmAlone.Tps)) / coldAlone.MissesEach);
        report.Notes.Add(
            $"Random reads go to {accounts.Pages / PagesOfMiB} MiB of {(isSparse ? "pages a tenth full" : "full pages")} and their index, "
            + $"through a full cache of {cache} MiB. PostgreSQL's time per miss is what it uses beyond the same transactions warm.");
    }

    private static void AddThroughput(BenchReport report, ReadTurn cold, ReadTurn warm)
    {
        var (cost, misses) = (cold.Cost, cold.Cost.Pages.Misses);
        double postgresWarm = warm.Cost.PostgresUs / warm.Transactions;
        double postgres = cost.PostgresUs - (postgresWarm * cold.Transactions);
        report.Add(Many, "tps", cold.Tps, warm.Tps, ColdBench.Peer);
        report.AddPart(Many, "misses per transaction", "pages", cold.MissesEach, warm.MissesEach);
        report.AddPart(Many, "pages from storage per miss", "pages", cost.Pages.Fetched / misses, null);
        report.AddPart(Many, "CPU time per transaction: PostgreSQL", "us", cost.PostgresUs / cold.Transactions, postgresWarm);
        report.AddPart(Many, "CPU time per miss: storage", "us", cost.StorageUs / misses, null);
        report.AddPart(Many, "CPU time per miss: agent", "us", cost.AgentUs / misses, null);
        report.AddPart(Many, "CPU time per miss: PostgreSQL", "us", postgres / misses, null);
        report.Add("CPU time per miss", "us", (cost.StorageUs + cost.AgentUs + postgres) / misses);
    }

    private Task<ReadTurn> ReadAsync(int clients, long evictedFirst, CancellationToken cancellation) =>
        ReadTurn.RunAsync(cluster, clients, accounts.Scale, options.Seconds, evictedFirst, cancellation);
}
