using System.Diagnostics;
using static Redoubt.Tools.Bench.History.HistoryBench;

namespace Redoubt.Tools.Bench.Sizes;

/// <summary>Measures when a dropped table's space returns, and whether a store levels off under hot updates (no history window).</summary>
internal sealed class GarbageBench(BenchRun run, int denseMiB) : Measurement(run)
{
    private const int Clients = 4, Periods = 6;

    /// <summary>The share of the dropped table's size that must be freed to end the measurement.</summary>
    private const double Returned = 0.9;
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(15);

    public async Task<List<Figure>> RunAsync(int mib, int hotSeconds)
    {
        SizedData.RequireSpace(Options, mib, denseMiB);
        await using var cluster = await StartRedoubtAsync(cacheSizeMb: CacheMiB);
        var data = new SizedData(Run, cluster.ConnectionString);
        await data.CreateSparseAsync(mib);
        long without = await SettledBytesAsync(cluster);
        await data.CreateDenseAsync(denseMiB);
        long with = await SettledBytesAsync(cluster);

        Say($"dropping {denseMiB} MiB; the page stores have {with >> 20} MiB, and had {without >> 20} MiB before the table");
        var clock = Stopwatch.StartNew();
        await data.RunAsync("DROP TABLE dense");
        bool HasReturned() => with - cluster.Copies.PageBytes().Sum() >= Returned * (with - without);
        Require(
            await Polling.UntilAsync(HasReturned, TimeSpan.FromMilliseconds(500), Longest, Cancellation),
            $"The space of the dropped table did not return within {Longest.TotalMinutes} minutes");

        var dropped = new Figure($"a dropped table of {denseMiB} MiB, until its space is back", "s", clock.Elapsed.TotalSeconds);
        Say($"{dropped.Name}: {dropped.Value:0} s");
        return [dropped, .. hotSeconds > 0 ? await UpdateAsync(cluster, mib * SizedData.PagesPerMiB, hotSeconds) : []];
    }

    private async Task<long> SettledBytesAsync(BenchCluster cluster)
    {
        await cluster.SettleAsync(Cancellation);
        await cluster.Copies.FlushedAsync(Cancellation);
        await cluster.Copies.QuietAsync(Cancellation);
        return cluster.Copies.PageBytes().Sum();
    }

    private async Task<List<Figure>> UpdateAsync(BenchCluster cluster, int rows, int seconds)
    {
        string script = $"\\set id random({rows / 2}, {(rows / 2) + (rows / 100)})\nUPDATE sparse SET n = n + 1 WHERE id = :id;\n";
        List<Figure> rates = [], sizes = [];
        for (int period = 1; period <= Periods; period++)
        {
            List<(double Tps, long Bytes)> samples = [];
            using var run = new PgBench(cluster.ConnectionString).Start(Clients, seconds / Periods, script);
            await foreach (var progress in run.ProgressAsync(Cancellation))
            {
                samples.Add((progress.Tps, cluster.Copies.PageBytes().Max()));
            }

            string name = $"updates to a hot 1%, period {period} of {Periods}";
            rates.Add(new Figure($"{name}, commits", "tps", samples.Average(sample => sample.Tps)));
            sizes.Add(new Figure($"{name}, mean size of a page store", "MiB", samples.Average(sample => sample.Bytes) / (1 << 20)));
            Say($"{name}: {rates[^1].Value:0} tps, {sizes[^1].Value:0} MiB");
        }

        return [.. rates, .. sizes];
    }
}
