using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Load;
using Redoubt.Load.Reports;
using Redoubt.Tools.Bench.Usage;
using Redoubt.Verify;

namespace Redoubt.Tools.Bench.Sampling;

/// <summary>Measures the cost of the load history: two clusters run at the same time, one with sampling and one without.</summary>
/// <remarks>The sessions sleep or wait for a lock. Sessions that work would drown the difference in noise.</remarks>
internal sealed class SamplingBench(BenchRun run) : Measurement(run)
{
    private const int Waiters = 10, SettleSeconds = 15;
    private const string Peer = "sampling off";

    public static Benchmark Declaration => new("sampling", run => new SamplingBench(run).RunAsync())
    {
        Summary = "Measure the CPU time of the load history at 100 active sessions against none, and the size of a week.",
        Example = "--seconds 60",
        Options = [NumberOption.Seconds(120)],
    };

    public async Task RunAsync()
    {
        await MeasureCpuAsync();
        foreach (var (name, isHostile) in ((string, bool)[])[("50 statements", false), ("worst case", true)])
        {
            Say($"writing a week: {name}");
            using var folder = new TempFolder("redoubt-sampling-");
            var week = new SyntheticWeek(folder.Path, TimeProvider.System);
            week.Fill(isHostile);
            var query = new LoadQuery { Volume = "", From = DateTimeOffset.UtcNow.AddDays(-7), By = LoadDimension.Query };
            var clock = Stopwatch.StartNew();
            await new ReportReader([week], TimeProvider.System).ReadAsync(query, Cancellation);
            Report.Add($"a week, {name}: report from local files", "ms", clock.Elapsed.TotalMilliseconds);
            Report.Add($"a week, {name}: size on one copy", "MiB", week.Bytes / (double)(1 << 20));
        }
    }

    private async Task MeasureCpuAsync()
    {
        await using var on = await StartRedoubtAsync(suffix: "-on");
        await using var off = await StartRedoubtAsync(Options with { LoadHistory = LoadRetention.Off }, suffix: "-off");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        List<Task> sessions = [];
        try
        {
            for (int i = 0; i < SyntheticWeek.Sessions; i++)
            {
                sessions.AddRange(await OccupyAsync(on, i, end.Token), await OccupyAsync(off, i, end.Token));
            }

            Say($"{SyntheticWeek.Sessions} active sessions for {SettleSeconds + Options.Seconds} s");
            await Task.Delay(TimeSpan.FromSeconds(SettleSeconds), Cancellation);
            IReadOnlyList<ProcessRoot>[] sides = [await on.ProcessesAsync(), await off.ProcessesAsync()];
            var before = Array.ConvertAll(sides, side => UsageSnapshot.Take(side));
            var clock = Stopwatch.StartNew();
            await Task.Delay(TimeSpan.FromSeconds(Options.Seconds), Cancellation);
            var used = sides.Zip(before, (side, then) => UsageSnapshot.Between(then, UsageSnapshot.Take(side))).ToList();
            double seconds = clock.Elapsed.TotalSeconds;

            // A session that has already ended has failed; awaiting it throws its error.
            await (sessions.Find(session => session.IsCompleted) ?? Task.CompletedTask);
            foreach (var (name, role) in ((string, string)[])
                [("agent", Roles.Agent), ("sampling backend", Roles.WalSenders), ("storage, all copies", Roles.Storage)])
            {
                Report.Add($"CPU: {name}", "% of a core", Percent(0, role), Percent(1, role), Peer);
            }

            string[] all = [Roles.Agent, Roles.WalSenders, Roles.Storage];
            Report.Add("CPU: cost of sampling", "% of a core", all.Sum(role => Percent(0, role) - Percent(1, role)));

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
