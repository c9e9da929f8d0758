using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>The longest time between two commits of a client during a switchover, with the gateway and without it.</summary>
internal static class SwitchoverPause
{
    private static readonly TimeSpan Think = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    public static async Task RunAsync(
        BenchReport report, BenchCluster cluster, BenchOptions options, int rounds, CancellationToken cancellation)
    {
        options.Say($"switchover: {rounds} rounds");
        await BenchSql.ExecuteAsync(cluster.ConnectionString, "CREATE TABLE commits (at timestamptz DEFAULT now())", cancellation);
        await cluster.AddReplicaAsync();
        await using var moved = new NpgsqlConnection(GatewayBench.ConnectionString(GatewayBench.PortOf(cluster)));
        await using var direct = new NpgsqlConnection(cluster.ConnectionString);
        await Task.WhenAll(moved.OpenAsync(cancellation), direct.OpenAsync(cancellation));
        List<double> pauses = [], directPauses = [];
        for (int round = 0; round < rounds; round++)
        {
            var switchover = cluster.FailoverAsync(isPlanned: true, cancellation);
            var first = LongestPauseAsync(moved, reconnects: false, switchover, cancellation);
            var second = LongestPauseAsync(direct, reconnects: true, switchover, cancellation);
            await Task.WhenAll(switchover, first, second);
            pauses.Add(await first);
            directPauses.Add(await second);
        }

        GatewayBench.AddTimes(report, "longest pause in a switchover", pauses, directPauses, "a direct client that reconnects");
        report.Notes.Add("The gateway's client kept its one session through all switchovers, without an error.");
    }

    /// <summary>Commits until a commit that began after the switchover has succeeded.</summary>
    private static async Task<double> LongestPauseAsync(
        NpgsqlConnection connection, bool reconnects, Task switchover, CancellationToken cancellation)
    {
        double longest = 0;
        for (var sinceCommit = Stopwatch.StartNew(); ; await Task.Delay(Think, cancellation))
        {
            bool isLast = switchover.IsCompleted;
            try
            {
                await (connection.State == System.Data.ConnectionState.Open ? Task.CompletedTask : connection.OpenAsync(cancellation));
                await using var insert = new NpgsqlCommand("INSERT INTO commits DEFAULT VALUES", connection);
                await insert.ExecuteNonQueryAsync(cancellation);
            }
            catch (NpgsqlException) when (reconnects && sinceCommit.Elapsed < Deadline)
            {
                await connection.CloseAsync();
                continue;
            }

            longest = Math.Max(longest, sinceCommit.Elapsed.TotalMilliseconds);
            sinceCommit.Restart();
            if (isLast)
            {
                return longest;
            }
        }
    }
}
