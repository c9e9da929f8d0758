using System.Diagnostics;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>How long a compute with a wiped disk takes to reach its earlier throughput, with self-warming and without.</summary>
internal sealed class TimeToWarm(BenchCluster cluster, AccountsTable accounts, BenchOptions options)
{
    private const double WarmShare = 0.8;
    private const int MostStaySeconds = 3;
    private const int LimitInMeasurements = 20;
    private const double MiBOfScale = AccountsTable.HeapMiBOfScale + AccountsTable.IndexMiBOfScale;
    private static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan SaveDeadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>So much of the table is about <c>--mb</c> together with its part of the index.</summary>
    private int Scale => Math.Clamp((int)Math.Round(options.MiB[0] / MiBOfScale), 1, accounts.Scale);

    public async Task RunAsync(BenchReport report, CancellationToken cancellation)
    {
        await accounts.EnsureAsync(options.MiB[0], fillFactor: 100, cancellation);
        options.Say("warm: with the working set cached");
        cluster.SetSelfWarming(true);
        await cluster.RestartComputeAsync(cancellation, wipe: true);
        await accounts.PrewarmAsync(Scale, cancellation);
        double warm = (await ReadTurn.RunAsync(cluster, ReadTurn.Clients, Scale, options.Seconds, evictedFirst: 0, cancellation)).Tps;
        await UntilListIsSavedAsync(cancellation);

        await MeasureAsync(report, "time to warm", warm, cancellation);
        cluster.SetSelfWarming(false);
        await MeasureAsync(report, "time to warm without self-warming", warm, cancellation);
        report.Notes.Add(
            $"Time to warm runs from the first answer until {ReadTurn.Clients} clients on {(int)(Scale * MiBOfScale)} MiB "
            + $"of table and index reach {(int)(WarmShare * 100)}% of their warm throughput and stay there.");
    }

    /// <summary>A compute that has run for long has saved its working set. No further save comes if the last one has all of it.</summary>
    private async Task UntilListIsSavedAsync(CancellationToken cancellation)
    {
        async Task<double?> SavesAsync() => MetricsText.Sum(await cluster.MetricsAsync(cancellation), "redoubt_working_set_saves_total");
        double? before = await SavesAsync();
        for (var clock = Stopwatch.StartNew(); before is not null && clock.Elapsed < SaveDeadline && await SavesAsync() == before;)
        {
            await Task.Delay(PollEvery, cancellation);
        }
    }

    private async Task MeasureAsync(BenchReport report, string row, double warmTps, CancellationToken cancellation)
    {
        options.Say($"warm: {row}");
        await cluster.WipeAsync("compute");
        var clock = Stopwatch.StartNew();
        await BenchSql.UntilDoneAsync(cluster.ConnectionString, "SELECT 1", StartDeadline, cancellation);
        double start = clock.Elapsed.TotalSeconds, lastTps = 0;
        clock.Restart();

        int limit = LimitInMeasurements * options.Seconds;
        var curve = new WarmingCurve(WarmShare * warmTps, Math.Min(options.Seconds, MostStaySeconds));
        using (var run = new PgBench(cluster.ConnectionString).StartReading(ReadTurn.Clients, limit, Scale))
        {
            await foreach (var progress in run.ProgressAsync(cancellation))
            {
                curve.Add(clock.Elapsed.TotalSeconds, lastTps = progress.Tps);
                if (curve.WarmAt is not null)
                {
                    break;
                }
            }
        }

        var pages = await cluster.PagesAsync(cancellation);
        report.Rows.Add(new BenchReport.Row(row, "s", curve.WarmAt is { } at ? Math.Round(at, 1) : null, null, null, null));
        report.AddPart(row, "from the wipe to the first answer", "s", start, null);
        report.AddPart(row, "throughput in the first second", "tps", curve.FirstTps, warmTps, ColdBench.Peer);
        report.AddPart(row, "throughput in the last second", "tps", lastTps, warmTps, ColdBench.Peer);
        report.AddPart(row, "pages from storage", "pages", pages.Fetched, null);
        report.AddPart(row, "pages from self-warming", "pages", pages.Warmed, null);
        report.AddPart(row, "misses", "pages", pages.Misses, null);
        if (curve.WarmAt is null)
        {
            report.Notes.Add($"The {row} is more than {limit} s; a larger --seconds waits longer.");
        }
    }
}
