using System.Diagnostics;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>Times how long a compute with a wiped disk takes to reach its earlier throughput, with and without self-warming.</summary>
internal sealed class TimeToWarm(BenchRun run, BenchCluster cluster, AccountsTable accounts) : Measurement(run)
{
    private const double WarmShare = 0.8;
    private const int MostStaySeconds = 3;
    private const int LimitInMeasurements = 20;
    private const double MiBOfScale = AccountsTable.HeapMiBOfScale + AccountsTable.IndexMiBOfScale;
    private static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan SaveDeadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>The part of the table, in units of scale, that takes about <c>--mb</c> together with its part of the index.</summary>
    private int Scale => Math.Clamp((int)Math.Round(Value(ColdBench.Size) / MiBOfScale), 1, accounts.Scale);

    public async Task RunAsync()
    {
        await accounts.EnsureAsync(Value(ColdBench.Size), fillFactor: 100, Cancellation);
        Say("warm: with the working set cached");
        cluster.SetSelfWarming(true);
        await cluster.RestartComputeAsync(Cancellation, wipe: true);
        await accounts.PrewarmAsync(Scale, Cancellation);
        double warm = (await ReadTurn.RunAsync(cluster, ReadTurn.Clients, Scale, Options.Seconds, evictedFirst: 0, Cancellation)).Tps;
        await UntilListIsSavedAsync();

        await MeasureAsync("time to warm", warm);
        cluster.SetSelfWarming(false);
        await MeasureAsync("time to warm without self-warming", warm);
        Report.Notes.Add(
            $"Time to warm runs from the first answer until {ReadTurn.Clients} clients on {(int)(Scale * MiBOfScale)} MiB "
            + $"of table and index reach {(int)(WarmShare * 100)}% of their warm throughput and stay there.");
    }

    /// <summary>A compute that has run for long has saved its working set. No further save comes if the last one has all of it.</summary>
    private async Task UntilListIsSavedAsync()
    {
        async Task<double?> SavesAsync() => MetricsText.Sum(await cluster.MetricsAsync(Cancellation), "redoubt_working_set_saves_total");
        double? before = await SavesAsync();
        _ = await Polling.UntilAsync(async () => before is null || await SavesAsync() != before, PollEvery, SaveDeadline, Cancellation);
    }

    private async Task MeasureAsync(string row, double warmTps)
    {
        Say($"warm: {row}");
        await cluster.WipeAsync("compute");
        var clock = Stopwatch.StartNew();
        await UntilDoneAsync(cluster, "SELECT 1", StartDeadline);
        double start = clock.Elapsed.TotalSeconds, lastTps = 0;
        clock.Restart();

        int limit = LimitInMeasurements * Options.Seconds;
        var curve = new WarmingCurve(WarmShare * warmTps, Math.Min(Options.Seconds, MostStaySeconds));
        using (var run = new PgBench(cluster.ConnectionString).StartReading(ReadTurn.Clients, limit, Scale))
        {
            await foreach (var progress in run.ProgressAsync(Cancellation))
            {
                lastTps = progress.Tps;
                curve.Add(clock.Elapsed.TotalSeconds, lastTps);
                if (curve.WarmAt is not null)
                {
                    break;
                }
            }
        }

        var pages = await cluster.PagesAsync(Cancellation);
        Report.Rows.Add(new BenchReport.Row(row, "s", curve.WarmAt is { } at ? Math.Round(at, 1) : null, null, null, null));
        Report.AddPart(row, "from the wipe to the first answer", "s", start, null);
        Report.AddPart(row, "throughput in the first second", "tps", curve.FirstTps, warmTps, ColdBench.Peer);
        Report.AddPart(row, "throughput in the last second", "tps", lastTps, warmTps, ColdBench.Peer);
        Report.AddPart(row, "pages from storage", "pages", pages.Fetched, null);
        Report.AddPart(row, "pages from self-warming", "pages", pages.Warmed, null);
        Report.AddPart(row, "misses", "pages", pages.Misses, null);
        if (curve.WarmAt is null)
        {
            Report.Notes.Add($"The {row} is more than {limit} s; a larger --seconds waits longer.");
        }
    }
}
