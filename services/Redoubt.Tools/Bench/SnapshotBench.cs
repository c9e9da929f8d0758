using System.Diagnostics;
using Redoubt.Local.Snapshots;

namespace Redoubt.Tools.Bench;

/// <summary>What snapshots cost the clients of a cluster: in each run of pgbench a second with a snapshot has one without beside it, so that what drifts, and what else the machine does, is on
/// both sides; and how long making each takes.</summary>
internal sealed class SnapshotBench(BenchRun run) : Measurement(run)
{
    private const int Clients = 16;
    private const int Runs = 4;
    private const int Snapshots = 20;
    private const int LeadInSeconds = 2;

    public static Benchmark Declaration => new("snapshot", run => new SnapshotBench(run).RunAsync())
    {
        Summary = "Measure how long a snapshot takes and how it affects throughput.",
        Example = "--seconds 20",
        Options = [NumberOption.Seconds(20), NumberOption.Scale(50)],
    };

    public async Task RunAsync()
    {
        Say($"starting Redoubt, {Options.Copies} copies, scale {Options.Scale}");
        await using var redoubt = await StartRedoubtAsync();
        var bench = new PgBench(redoubt.ConnectionString);
        await bench.InitializeAsync(Options.Scale, Cancellation);
        using var client = redoubt.OpenSnapshots();
        _ = await client.ListAsync(Cancellation); // connects
        Say($"{Clients} clients, {Options.Seconds} s of warm-up");
        _ = await bench.TransactionsAsync(Clients, Options.Seconds, Cancellation);
        int part = Math.Max(1, Options.Seconds / Snapshots);
        var (with, without, ms) = (new List<double>(), new List<double>(), new List<double>());
        for (int run = 0; run < Runs; run++)
        {
            Say($"{Clients} clients, {Snapshots} times {part} s with a snapshot and {part} s without");
            double[] tps = await RunAsync(bench, client, part, ms);
            for (int i = 0; i < tps.Length; i++)
            {
                (Makes(i) ? with : without).Add(tps[i]);
            }

            foreach (var made in await client.ListAsync(Cancellation))
            {
                await client.DeleteAsync(made.Name, Cancellation);
            }
        }

        var times = LatencyFigures.Of(ms);
        Report.Add($"{Clients} clients, {Snapshots} snapshots", "tps", with.Average(), without.Average(), "the same runs without snapshots");
        Report.Add("making one, median", "ms", times.MedianMs, label: "snapshot creation time, p50");
        Report.Add("making one, longest", "ms", times.LongestMs, label: "snapshot creation time, maximum");
        Report.Notes.Add($"The targets are a ratio of at least 0.97 and a creation time of at most 100 ms. The ratio has a standard error of {StandardError(with, without):0.000}. Creation times in ms: {string.Join(", ", ms.Select(m => $"{m:0}"))}.");
    }

    /// <summary>Whether a part has a snapshot: one with follows one without as often as the other way round.</summary>
    private static bool Makes(int part) => part % 4 is 1 or 2;

    /// <summary>One pgbench, and its transactions a second in each part.</summary>
    private async Task<double[]> RunAsync(PgBench bench, SnapshotClient client, int part, List<double> ms)
    {
        var tps = new double[2 * Snapshots];
        var making = Task.CompletedTask;
        using var run = bench.Start(Clients, LeadInSeconds + (part * tps.Length) + 1);
        int second = -LeadInSeconds;
        await foreach (var progress in run.ProgressAsync(Cancellation))
        {
            if (second >= 0 && second / part < tps.Length)
            {
                tps[second / part] += progress.Tps / part;
            }

            second++;
            if (second >= 0 && second % part == 0 && second / part < tps.Length && Makes(second / part))
            {
                await making;
                making = MakeAsync(client, ms);
            }
        }

        await making;
        return tps;
    }

    private async Task MakeAsync(SnapshotClient client, List<double> ms)
    {
        var clock = Stopwatch.StartNew();
        await client.CreateAsync($"bench-{ms.Count}", "", "", Cancellation);
        ms.Add(clock.Elapsed.TotalMilliseconds);
    }

    /// <summary>Of the ratio of the sums, by how much neighbours differ from it.</summary>
    public static double StandardError(List<double> with, List<double> without)
    {
        double ratio = with.Sum() / without.Sum();
        return Math.Sqrt(with.Zip(without, (w, o) => Math.Pow(w - (ratio * o), 2)).Sum()) / without.Sum();
    }
}
