using Npgsql;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>Times a sequential scan after the compute's disk was wiped, and the same scan again from that disk.</summary>
internal sealed class ColdScan(BenchRun run, BenchCluster cluster, AccountsTable accounts) : Measurement(run)
{
    private const int Rounds = 3;
    private const string Row = "sequential scan";

    // sum(abalance) keeps the planner from choosing an index-only scan.
    private const string Query = "SELECT count(*), sum(abalance) FROM pgbench_accounts";

    public async Task RunAsync()
    {
        await accounts.EnsureAsync(Value(ColdBench.Size), fillFactor: 100, Cancellation);
        cluster.SetSelfWarming(false);
        List<ReadCost> colds = [], warms = [];
        for (int round = 1; round <= Rounds; round++)
        {
            Say($"scan: round {round} of {Rounds}");
            await cluster.RestartComputeAsync(Cancellation, wipe: true);
            colds.Add(await ScanAsync());
            warms.Add(await ScanAsync());
        }

        var (cold, warm) = (Median(colds), Median(warms));
        double pages = accounts.Pages;
        Report.Add(Row, "s", cold.Seconds, warm.Seconds, ColdBench.Peer);
        Report.AddPart(Row, "pages from storage", "pages", cold.Pages.Fetched, warm.Pages.Fetched);
        Report.AddPart(Row, "misses", "pages", cold.Pages.Misses, warm.Pages.Misses);
        Report.AddPart(Row, "CPU time per page: storage", "us", cold.StorageUs / pages, warm.StorageUs / pages);
        Report.AddPart(Row, "CPU time per page: agent", "us", cold.AgentUs / pages, warm.AgentUs / pages);
        Report.AddPart(Row, "CPU time per page: PostgreSQL", "us", cold.PostgresUs / pages, warm.PostgresUs / pages);
        Report.AddPart(Row, "CPU time per page: total", "us", cold.TotalUs / pages, warm.TotalUs / pages);
        Report.Notes.Add($"One process scans {accounts.Pages} full pages, with self-warming off. Each side is the median of {Rounds}.");
    }

    private static ReadCost Median(List<ReadCost> scans) => scans.OrderBy(scan => scan.Seconds).ElementAt(scans.Count / 2);

    /// <summary>A scan uses a small ring of shared buffers, so it leaves the next one nothing there.</summary>
    private async Task<ReadCost> ScanAsync()
    {
        await using var connection = await BenchSql.ConnectAsync(cluster.ConnectionString, Cancellation);

        // EXPLAIN loads the catalogs beforehand, so that their pages are not part of the measurement.
        await using var plan = new NpgsqlCommand($"SET max_parallel_workers_per_gather = 0; SET jit = off; EXPLAIN {Query}", connection);
        await plan.ExecuteNonQueryAsync(Cancellation);
        await using var scan = new NpgsqlCommand(Query, connection);
        var end = await ReadCost.BeginAsync(cluster, Cancellation);
        long rows = (long)(await scan.ExecuteScalarAsync(Cancellation))!;
        var cost = await end();
        long loaded = accounts.Scale * AccountsTable.RowsOfScale;
        return rows == loaded ? cost : throw new CliException($"The scan found {rows} of {loaded} rows", "report this as a bug.");
    }
}
