using System.Diagnostics;
using System.Globalization;
using Redoubt.Tools.Bench.Cold;

namespace Redoubt.Tools.Bench;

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
    private const int PagesOfMiB = 128;
    private const int MostWarmUps = 10;
    private static readonly double[] Shares = [0.5, 2, 10];
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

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
            await stock.SettleAsync(cancellation);
            foreach (double share in Shares)
            {
                theirs.Add(new Turn(await ReadAsync(bench, options, share, cancellation), null, null));
            }
        }

        await using var redoubt = await BenchCluster.StartAsync(options, cancellation, cacheSizeMb: cache);
        options.Say($"Redoubt: loading scale {options.Scale} into a cache of {cache} MiB");
        var reads = new PgBench(redoubt.ConnectionString);
        await reads.InitializeAsync(options.Scale, cancellation, FillFactor);

        // The load's WAL would keep an eighth of the cache, 32 MiB at least, from a workload that writes none. Self-warming would fetch what the rows count.
        redoubt.SetSelfWarming(false);
        await BenchSql.ExecuteAsync(redoubt.ConnectionString, "CHECKPOINT", cancellation);
        await redoubt.RestartComputeAsync(cancellation, wipe: true);
        var report = new BenchReport("cache");
        double most = 0, evicting = 0;
        foreach (var (share, their) in Shares.Zip(theirs))
        {
            await WarmAsync(redoubt, options, share, cancellation);
            var before = await redoubt.MetricsAsync(cancellation);
            double tps = await ReadAsync(reads, options, share, cancellation);
            var after = await redoubt.MetricsAsync(cancellation);
            double read = after["redoubt_cache_reads"] - before["redoubt_cache_reads"];
            var (misses, fetched, _, _) = PageCounters.Of(after) - PageCounters.Of(before);
            string name = string.Create(CultureInfo.InvariantCulture, $"rows of {share:0.#} x the cache");
            report.Add(name, "tps", tps, their.Tps, $"stock {options.Postgres}, all data on local disk",
                label: string.Create(CultureInfo.InvariantCulture, $"data set of {share:0.#} x the cache"));
            report.AddPart(name, "pages found on the local disk", "%", read > 0 ? 100 * (1 - (misses / read)) : 100, 100,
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

    /// <summary>Half a cache is read once; what is larger does not fit, and pgbench runs ahead of the measurement until it has fetched a cache's worth of it.</summary>
    private static async Task WarmAsync(BenchCluster redoubt, BenchOptions options, double share, CancellationToken cancellation)
    {
        if (share < 1)
        {
            await BenchSql.ExecuteAsync(redoubt.ConnectionString, $"SELECT sum(abalance) FROM pgbench_accounts WHERE aid <= {Rows(options, share)}", cancellation);
        }

        double enough = (await redoubt.PagesAsync(cancellation)).Fetched + (share < 1 ? 0 : options.MiB[0] * PagesOfMiB);
        int runs = 0;
        do
        {
            await new PgBench(redoubt.ConnectionString).ReadRowsAsync(Clients, options.Seconds, Rows(options, share), cancellation);
        }
        while (++runs < MostWarmUps && (await redoubt.PagesAsync(cancellation)).Fetched < enough);
    }

    /// <summary>Reads the most rows into an empty cache until it is full, or the time is over.</summary>
    /// <returns>Pages a second that came from storage, with the neighbours of those that were asked for.</returns>
    private static async Task<double> FillAsync(BenchCluster redoubt, BenchOptions options, CancellationToken cancellation)
    {
        await redoubt.RestartComputeAsync(cancellation, wipe: true);
        await BenchSql.UntilDoneAsync(redoubt.ConnectionString, "SELECT 1", TimeSpan.FromMinutes(2), cancellation);
        options.Say("the same reads with an empty cache");
        PageCounters before = await redoubt.PagesAsync(cancellation), now;
        var clock = Stopwatch.StartNew();
        var reading = new PgBench(redoubt.ConnectionString).ReadRowsAsync(Clients, options.Seconds, Rows(options, Shares[^1]), cancellation);
        do
        {
            await Task.Delay(PollEvery, cancellation);
            now = await redoubt.PagesAsync(cancellation);
        }
        while (!reading.IsCompleted && now.Evicted == 0);
        double rate = (now - before).Fetched / clock.Elapsed.TotalSeconds;
        await reading;
        return rate;
    }

    /// <summary>Fills the cache with half of what it holds, restarts the compute, and reads the same again.</summary>
    /// <returns>Pages that came from storage since.</returns>
    private static async Task<double> RestartAsync(BenchCluster redoubt, BenchOptions options, bool wipe, CancellationToken cancellation)
    {
        await WarmAsync(redoubt, options, Shares[0], cancellation);
        await redoubt.RestartComputeAsync(cancellation, wipe);
        await BenchSql.UntilDoneAsync(redoubt.ConnectionString, "SELECT 1", TimeSpan.FromMinutes(2), cancellation);
        _ = await ReadAsync(new PgBench(redoubt.ConnectionString), options, Shares[0], cancellation);
        return (await redoubt.PagesAsync(cancellation)).Fetched;
    }

    private static async Task<double> ReadAsync(PgBench bench, BenchOptions options, double share, CancellationToken cancellation)
    {
        options.Say(string.Create(CultureInfo.InvariantCulture, $"{Clients} clients read a data set of {share:0.#} x the cache for {options.Seconds} s"));
        return (await bench.ReadRowsAsync(Clients, options.Seconds, Rows(options, share), cancellation)).Tps;
    }
}
