using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Load;
using Redoubt.Load.Reports;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Sampling;

/// <summary>What the load history costs: two clusters run at the same time, one with sampling and one without.</summary>
/// <remarks>The sessions sleep or wait for a lock. Sessions that work would drown the difference in noise.</remarks>
internal static class SamplingBench
{
    private const int Waiters = 10, SettleSeconds = 15;
    private const string Peer = "sampling off";

    public static async Task<BenchReport> RunAsync(BenchOptions options, CancellationToken cancellation)
    {
        var report = new BenchReport("sampling");
        await MeasureCpuAsync(report, options, cancellation);
        foreach (var (name, isHostile) in ((string, bool)[])[("50 statements", false), ("worst case", true)])
        {
            options.Say($"writing a week: {name}");
            var folder = Directory.CreateTempSubdirectory("redoubt-sampling-");
            try
            {
                var week = new SyntheticWeek(folder.FullName, TimeProvider.System);
                week.Fill(isHostile);
                var query = new LoadQuery { Volume = "", From = DateTimeOffset.UtcNow.AddDays(-7), By = LoadDimension.Query };
                var clock = Stopwatch.StartNew();
                await new ReportReader([week], TimeProvider.System).ReadAsync(query, cancellation);
                report.Add($"a week, {name}: report from local files", "ms", clock.Elapsed.TotalMilliseconds);
                report.Add($"a week, {name}: size on one copy", "MiB", week.Bytes / (double)(1 << 20));
            }
            finally
            {
                folder.Delete(recursive: true);
            }
        }

        return report;
    }

    private static async Task MeasureCpuAsync(BenchReport report, BenchOptions options, CancellationToken cancellation)
    {
        await using var on = await BenchCluster.StartAsync(options, cancellation, suffix: "-on");
        await using var off = await BenchCluster.StartAsync(options with { LoadHistory = LoadRetention.Off }, cancellation, suffix: "-off");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task> sessions = [];
        try
        {
            for (int i = 0; i < SyntheticWeek.Sessions; i++)
            {
                sessions.AddRange(await OccupyAsync(on, i, end.Token), await OccupyAsync(off, i, end.Token));
            }

            options.Say($"{SyntheticWeek.Sessions} active sessions for {SettleSeconds + options.Seconds} s");
            await Task.Delay(TimeSpan.FromSeconds(SettleSeconds), cancellation);
            IReadOnlyList<ProcessRoot>[] sides = [await on.ProcessesAsync(), await off.ProcessesAsync()];
            var before = Array.ConvertAll(sides, side => UsageSnapshot.Take(side, new HashSet<int>()));
            var clock = Stopwatch.StartNew();
            await Task.Delay(TimeSpan.FromSeconds(options.Seconds), cancellation);
            var used = sides.Zip(before, (side, then) => UsageSnapshot.Between(then, UsageSnapshot.Take(side, new HashSet<int>())))
                .ToList();
            double seconds = clock.Elapsed.TotalSeconds;
            await (sessions.Find(session => session.IsCompleted) ?? Task.CompletedTask);
            foreach (var (name, role) in ((string, string)[])
                [("agent", Roles.Agent), ("sampling backend", Roles.WalSenders), ("storage, all copies", Roles.Storage)])
            {
                report.Add($"CPU: {name}", "% of a core", Percent(0, role), Percent(1, role), Peer);
            }

            string[] all = [Roles.Agent, Roles.WalSenders, Roles.Storage];
            report.Add("CPU: cost of sampling", "% of a core", all.Sum(role => Percent(0, role) - Percent(1, role)));

            double Percent(int side, string role) => 100 * used[side].GetValueOrDefault(role).CpuSeconds / seconds;
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(sessions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Each session has a statement of its own, of 300 bytes. The first holds the lock that ten others wait for.</summary>
    /// <returns>The running statement.</returns>
    private static async Task<Task> OccupyAsync(BenchCluster cluster, int number, CancellationToken end)
    {
        var connection = new NpgsqlConnection(
            new NpgsqlConnectionStringBuilder(cluster.ConnectionString) { Pooling = false, CommandTimeout = 0 }.ConnectionString);
        await connection.OpenAsync(end);
        return RunAsync();

        async Task RunAsync()
        {
            await using (connection)
            {
                string columns = string.Concat(Enumerable.Range(0, 10).Select(i => $", 'value {i}' AS column_{number}_{i}"));
                string wait = number <= Waiters ? "pg_advisory_lock(1), pg_sleep(86400)" : "pg_sleep(86400)";
                await using var command = new NpgsqlCommand($"SELECT {wait}{columns}", connection);
                await command.ExecuteNonQueryAsync(end);
            }
        }
    }
}
