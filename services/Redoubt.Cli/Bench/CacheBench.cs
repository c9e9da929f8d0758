using System.Diagnostics;
using System.Globalization;

namespace Redoubt.Cli.Bench;

/// <summary>
/// Reads of random rows out of a part of a database that is half, twice and ten times as large as the compute's local disk may be, beside a stock server that has all
/// of it on its own disk: transactions a second, and how many pages were found locally. And what making room costs: the same reads while there is room for all that they bring.
/// </summary>
internal static class CacheBench
{
    private const int Clients = 16;
    private const int RowsOfScale = 100_000;
    private const int FillFactor = 10;     // a tenth of the rows that a page could have: what is read is pages, and what is loaded rows
    private const double MiBOfScale = 132; // accounts and their index
    private static readonly double[] Shares = [0.5, 2, 10];
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(500);

    private sealed record Turn(double Tps, double? LocalShare, double? FetchedPages);

    public static async Task<BenchReport> RunAsync(BenchOptions options, CancellationToken cancellation)
    {
        int cache = options.MiB[0];
        options = options with
        {
            Scale = Math.Max(1, (int)(Shares[^1] * cache / MiBOfScale)),
            Settings = new Dictionary<string, string> { ["max_connections"] = "200", ["shared_buffers"] = "32MB", ["autovacuum"] = "off" },
        };
        var theirs = new List<Turn>();
        await using (var stock = await StockCluster.StartAsync(options with { Copies = 1 }, cancellation))
        {
            options.Say($"stock: loading scale {options.Scale}");
            var bench = new PgBench(stock.ConnectionString);
            await bench.InitializeAsync(options.Scale, cancellation, FillFactor);
            foreach (double share in Shares)
            {
                theirs.Add(new Turn(await ReadAsync(bench, options, share, cancellation), null, null));
            }
        }

        await using var redoubt = await BenchCluster.StartAsync(options, cancellation, cacheSizeMb: cache);
        options.Say($"Redoubt: loading scale {options.Scale} into a cache of {cache} MiB");
        var reads = new PgBench(redoubt.ConnectionString);
        await reads.InitializeAsync(options.Scale, cancellation, FillFactor);
        var report = new BenchReport("cache");
        double most = 0, evicting = 0;
        foreach (var (share, their) in Shares.Zip(theirs))
        {
            await WarmAsync(redoubt.ConnectionString, options, share, cancellation);
            var before = await redoubt.MetricsAsync(cancellation);
            double tps = await ReadAsync(reads, options, share, cancellation);
            var after = await redoubt.MetricsAsync(cancellation);
            double read = after["redoubt_cache_reads"] - before["redoubt_cache_reads"], fetched = after["redoubt_pages_served_total"] - before["redoubt_pages_served_total"];
            string name = string.Create(CultureInfo.InvariantCulture, $"rows of {share:0.#} x the cache");
            report.Add(name, "tps", tps, their.Tps, $"stock {options.Postgres}, all data on local disk",
                label: string.Create(CultureInfo.InvariantCulture, $"data set of {share:0.#} x the cache"));
            report.AddPart(name, "pages found on the local disk", "%", read > 0 ? 100 * (1 - (fetched / read)) : 100, 100,
                label: "cache hit ratio");
            report.AddPart(name, "pages from storage", "1/s", fetched / options.Seconds, null);
            most = Math.Max(most, after["redoubt_cache_disk_used_bytes"]);
            evicting = fetched / options.Seconds;
        }

        report.Add("pages from storage while others leave", "1/s", evicting, await FillAsync(redoubt, options, cancellation), "into an empty cache",
            label: "pages from storage during eviction");

        report.Add(
            "pages from storage after a kill in place", "pages", await RestartAsync(redoubt, options, wipe: false, cancellation), await RestartAsync(redoubt, options, wipe: true, cancellation), "after a wipe");
        report.Add("most of the disk that was taken", "MiB", most / (1 << 20), label: "peak disk usage");
        report.Notes.Add($"{Clients} clients read one row per query; shared buffers are 32 MB on both sides, the cache is {cache} MiB, including WAL and other files.");
        return report;
    }

    private static int Rows(BenchOptions options, double share) => (int)(options.Scale * (long)RowsOfScale * share / Shares[^1]);

    /// <summary>Half a cache is read once; what is larger does not fit, and finds its balance while pgbench runs ahead of the measurement.</summary>
    private static async Task WarmAsync(string connection, BenchOptions options, double share, CancellationToken cancellation)
    {
        if (share < 1)
        {
            await BenchSql.ExecuteAsync(connection, $"SELECT sum(abalance) FROM pgbench_accounts WHERE aid <= {Rows(options, share)}", cancellation);
        }

        await new PgBench(connection).ReadRowsAsync(Clients, options.Seconds, Rows(options, share), cancellation);
    }

    /// <summary>Reads the most rows into an empty cache until it is full, or the time is over.</summary>
    /// <returns>Pages a second that came from storage.</returns>
    private static async Task<double> FillAsync(BenchCluster redoubt, BenchOptions options, CancellationToken cancellation)
    {
        await redoubt.RestartComputeAsync(cancellation, wipe: true);
        await BenchSql.UntilDoneAsync(redoubt.ConnectionString, "SELECT 1", TimeSpan.FromMinutes(2), cancellation);
        options.Say("the same reads with an empty cache");
        var reading = new PgBench(redoubt.ConnectionString).ReadRowsAsync(Clients, options.Seconds, Rows(options, Shares[^1]), cancellation);
        await Task.Delay(Settling, cancellation);
        var clock = Stopwatch.StartNew();
        double before = (await redoubt.MetricsAsync(cancellation))["redoubt_pages_served_total"], rate = 0;
        while (!reading.IsCompleted && await redoubt.MetricsAsync(cancellation) is var now && now["redoubt_cache_evicted"] == 0)
        {
            rate = (now["redoubt_pages_served_total"] - before) / clock.Elapsed.TotalSeconds;
            await Task.Delay(Settling / 2, cancellation);
        }

        await reading;
        return rate;
    }

    /// <summary>Fills the cache with half of what it holds, restarts the compute, and reads the same again.</summary>
    /// <returns>Pages that came from storage since.</returns>
    private static async Task<double> RestartAsync(BenchCluster redoubt, BenchOptions options, bool wipe, CancellationToken cancellation)
    {
        await WarmAsync(redoubt.ConnectionString, options, Shares[0], cancellation);
        await redoubt.RestartComputeAsync(cancellation, wipe);
        await BenchSql.UntilDoneAsync(redoubt.ConnectionString, "SELECT 1", TimeSpan.FromMinutes(2), cancellation);
        _ = await ReadAsync(new PgBench(redoubt.ConnectionString), options, Shares[0], cancellation);
        return (await redoubt.MetricsAsync(cancellation))["redoubt_page_bytes_received_total"] / 8192;
    }

    private static async Task<double> ReadAsync(PgBench bench, BenchOptions options, double share, CancellationToken cancellation)
    {
        options.Say(string.Create(CultureInfo.InvariantCulture, $"{Clients} clients read a data set of {share:0.#} x the cache for {options.Seconds} s"));
        return (await bench.ReadRowsAsync(Clients, options.Seconds, Rows(options, share), cancellation)).Tps;
    }
}
