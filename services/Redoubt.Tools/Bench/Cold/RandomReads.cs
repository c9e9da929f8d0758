namespace Redoubt.Tools.Bench.Cold;

/// <summary>Measures reads by primary key through a full cache that is much smaller than the table, and with all of it cached.</summary>
internal sealed class RandomReads(BenchRun run, BenchCluster cluster, AccountsTable accounts) : Measurement(run)
{
    private const int LeastCacheMiB = 128;
    private const int LeastTableMiB = 2 * LeastCacheMiB;
    private const int PagesOfMiB = 128;
    private const string Many = "random reads, 16 clients";
    private const string One = "latency of a read, 1 client";

    public async Task RunAsync()
    {
        // A small table would fit into even the smallest cache. A fill factor of 10 makes the table larger without a longer load.
        bool isSparse = Value(ColdBench.Size) < LeastTableMiB;
        await accounts.EnsureAsync(Math.Max(Value(ColdBench.Size), LeastTableMiB), isSparse ? 10 : 100, Cancellation);
        cluster.SetSelfWarming(false);

        Say("random: with all pages cached");
        await cluster.RestartComputeAsync(Cancellation, wipe: true);
        await accounts.PrewarmAsync(accounts.Scale, Cancellation);
        var warm = await ReadAsync(ReadTurn.Clients, evictedFirst: 0);
        var warmAlone = await ReadAsync(1, evictedFirst: 0);

        int cache = Math.Max(LeastCacheMiB, Value(ColdBench.Size) / 4);
        Say($"random: with a cache of {cache} MiB");
        cluster.SetCacheSize(cache);
        await cluster.RestartComputeAsync(Cancellation, wipe: true);
        var cold = await ReadAsync(ReadTurn.Clients, evictedFirst: cache * PagesOfMiB / 4);
        var coldAlone = await ReadAsync(1, evictedFirst: 0);
        if (cold.Cost.Pages.Misses == 0 || coldAlone.Cost.Pages.Misses == 0)
        {
            throw new CliException("No read missed the cache, so a miss cannot be measured", "use a larger --seconds.");
        }

        AddThroughput(cold, warm);
        Report.Add(One, "us", 1e6 / coldAlone.Tps, 1e6 / warmAlone.Tps, ColdBench.Peer);
        Report.AddPart(One, "misses per transaction", "pages", coldAlone.MissesEach, warmAlone.MissesEach);
        Report.Add("latency of a miss, 1 client", "us", ((1e6 / coldAlone.Tps) - (1e6 / warmAlone.Tps)) / coldAlone.MissesEach);
        Report.Notes.Add(
            $"Random reads go to {accounts.Pages / PagesOfMiB} MiB of {(isSparse ? "pages a tenth full" : "full pages")} and their index, "
            + $"through a full cache of {cache} MiB. PostgreSQL's time per miss is what it uses beyond the same transactions warm.");
    }

    private void AddThroughput(ReadTurn cold, ReadTurn warm)
    {
        var cost = cold.Cost;
        double misses = cost.Pages.Misses;
        double postgresWarm = warm.Cost.PostgresUs / warm.Transactions;
        double postgres = cost.PostgresUs - (postgresWarm * cold.Transactions);
        Report.Add(Many, "tps", cold.Tps, warm.Tps, ColdBench.Peer);
        Report.AddPart(Many, "misses per transaction", "pages", cold.MissesEach, warm.MissesEach);
        Report.AddPart(Many, "pages from storage per miss", "pages", cost.Pages.Fetched / misses, null);
        Report.AddPart(Many, "CPU time per transaction: PostgreSQL", "us", cost.PostgresUs / cold.Transactions, postgresWarm);
        Report.AddPart(Many, "CPU time per miss: storage", "us", cost.StorageUs / misses, null);
        Report.AddPart(Many, "CPU time per miss: agent", "us", cost.AgentUs / misses, null);
        Report.AddPart(Many, "CPU time per miss: PostgreSQL", "us", postgres / misses, null);
        Report.Add("CPU time per miss", "us", (cost.StorageUs + cost.AgentUs + postgres) / misses);
    }

    private Task<ReadTurn> ReadAsync(int clients, long evictedFirst) =>
        ReadTurn.RunAsync(cluster, clients, accounts.Scale, Options.Seconds, evictedFirst, Cancellation);
}
