using System.Diagnostics;
using System.Globalization;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>
/// Reads of random rows out of a part of a database that is half, twice and ten times as large as the compute's local disk may be, beside a stock server that has all
/// of it on its own disk: transactions a second, and how many pages were found locally. And what making room costs: the same reads while there is room for all that they bring.
/// </summary>
internal sealed class CacheBench(BenchRun run) : Measurement(Configure(run))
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

    private static readonly NumberOption Size = NumberOption.MiB("--mb", "Size of the compute's cache in MiB.", 256);

    public static Benchmark Declaration => new("cache", run => new CacheBench(run).RunAsync())
    {
        Summary = "Measure throughput and cache hit ratio on half, twice and ten times the cache size, "
            + "against stock with all data on disk.",
        Example = "--mb 256 --copies 3",
        Options = [NumberOption.Seconds(10), Size],
        Repetitions = 1,
    };

    public async Task RunAsync()
    {
        int cache = Value(Size);
        var theirs = new List<Turn>();
        await using (var stock = await StartStockAsync(Options with { Copies = 1 }))
        {
            Say($"stock: loading scale {Options.Scale}");
            var bench = new PgBench(stock.ConnectionString);
            await bench.InitializeAsync(Options.Scale, Cancellation, FillFactor);
            await stock.SettleAsync(Cancellation);
            foreach (double share in Shares)
            {
                theirs.Add(new Turn(await ReadAsync(bench, share), null, null));
            }
        }

        await using var redoubt = await StartRedoubtAsync(cacheSizeMb: cache);
        Say($"Redoubt: loading scale {Options.Scale} into a cache of {cache} MiB");
        var reads = new PgBench(redoubt.ConnectionString);
        await reads.InitializeAsync(Options.Scale, Cancellation, FillFactor);

        // The load's WAL would keep an eighth of the cache, 32 MiB at least, from a workload that writes none. Self-warming would fetch what the rows count.
        redoubt.SetSelfWarming(false);
        await ExecuteAsync(redoubt, "CHECKPOINT");
        await redoubt.RestartComputeAsync(Cancellation, wipe: true);
        double most = 0, evicting = 0;
        foreach (var (share, their) in Shares.Zip(theirs))
        {
            await WarmAsync(redoubt, share);
            var before = await redoubt.MetricsAsync(Cancellation);
            double tps = await ReadAsync(reads, share);
            var after = await redoubt.MetricsAsync(Cancellation);
            double read = after["redoubt_cache_reads"] - before["redoubt_cache_reads"];
            var (misses, fetched, _, _) = PageCounters.Of(after) - PageCounters.Of(before);
            string name = string.Create(CultureInfo.InvariantCulture, $"rows of {share:0.#} x the cache");
            Report.Add(name, "tps", tps, their.Tps, $"stock {Options.Postgres}, all data on local disk",
                label: string.Create(CultureInfo.InvariantCulture, $"data set of {share:0.#} x the cache"));
            Report.AddPart(name, "pages found on the local disk", "%", read > 0 ? 100 * (1 - (misses / read)) : 100, 100,
                label: "cache hit ratio");
            Report.AddPart(name, "pages from storage", "1/s", fetched / Options.Seconds, null);
            most = Math.Max(most, after["redoubt_cache_disk_used_bytes"]);
            evicting = fetched / Options.Seconds;
        }

        Report.Add("pages from storage while others leave", "1/s", evicting, await FillAsync(redoubt), "into an empty cache",
            label: "pages from storage during eviction");

        Report.Add(
            "pages from storage after a kill in place", "pages", await RestartAsync(redoubt, wipe: false), await RestartAsync(redoubt, wipe: true), "after a wipe");
        Report.Add("most of the disk that was taken", "MiB", most / (1 << 20), label: "peak disk usage");
        Report.Notes.Add($"{Clients} clients read one row per query; shared buffers are 32 MB on both sides, the cache is {cache} MiB, including WAL and other files.");
    }

    private static BenchRun Configure(BenchRun run) => run with
    {
        Options = run.Options with
        {
            Scale = Math.Max(1, (int)(Shares[^1] * run.Value(Size) / MiBOfScale)),
            Settings = new Dictionary<string, string> { ["max_connections"] = "200", ["shared_buffers"] = "32MB", ["autovacuum"] = "off" },
        },
    };

    private int Rows(double share) => (int)(Options.Scale * (long)RowsOfScale * share / Shares[^1]);

    /// <summary>Half a cache is read once; what is larger does not fit, and pgbench runs ahead of the measurement until it has fetched a cache's worth of it.</summary>
    private async Task WarmAsync(BenchCluster redoubt, double share)
    {
        if (share < 1)
        {
            await ExecuteAsync(redoubt, $"SELECT sum(abalance) FROM pgbench_accounts WHERE aid <= {Rows(share)}");
        }

        double enough = (await redoubt.PagesAsync(Cancellation)).Fetched + (share < 1 ? 0 : Value(Size) * PagesOfMiB);
        int runs = 0;
        do
        {
            await new PgBench(redoubt.ConnectionString).ReadRowsAsync(Clients, Options.Seconds, Rows(share), Cancellation);
        }
        while (++runs < MostWarmUps && (await redoubt.PagesAsync(Cancellation)).Fetched < enough);
    }

    /// <summary>Reads the most rows into an empty cache until it is full, or the time is over.</summary>
    /// <returns>Pages a second that came from storage, with the neighbours of those that were asked for.</returns>
    private async Task<double> FillAsync(BenchCluster redoubt)
    {
        await redoubt.RestartComputeAsync(Cancellation, wipe: true);
        await UntilDoneAsync(redoubt, "SELECT 1", TimeSpan.FromMinutes(2));
        Say("the same reads with an empty cache");
        PageCounters before = await redoubt.PagesAsync(Cancellation), now;
        var clock = Stopwatch.StartNew();
        var reading = new PgBench(redoubt.ConnectionString).ReadRowsAsync(Clients, Options.Seconds, Rows(Shares[^1]), Cancellation);
        do
        {
            await Task.Delay(PollEvery, Cancellation);
            now = await redoubt.PagesAsync(Cancellation);
        }
        while (!reading.IsCompleted && now.Evicted == 0);
        double rate = (now - before).Fetched / clock.Elapsed.TotalSeconds;
        await reading;
        return rate;
    }

    /// <summary>Fills the cache with half of what it holds, restarts the compute, and reads the same again.</summary>
    /// <returns>Pages that came from storage since.</returns>
    private async Task<double> RestartAsync(BenchCluster redoubt, bool wipe)
    {
        await WarmAsync(redoubt, Shares[0]);
        await redoubt.RestartComputeAsync(Cancellation, wipe);
        await UntilDoneAsync(redoubt, "SELECT 1", TimeSpan.FromMinutes(2));
        _ = await ReadAsync(new PgBench(redoubt.ConnectionString), Shares[0]);
        return (await redoubt.PagesAsync(Cancellation)).Fetched;
    }

    private async Task<double> ReadAsync(PgBench bench, double share)
    {
        Say(string.Create(CultureInfo.InvariantCulture, $"{Clients} clients read a data set of {share:0.#} x the cache for {Options.Seconds} s"));
        return (await bench.ReadRowsAsync(Clients, Options.Seconds, Rows(share), Cancellation)).Tps;
    }
}
