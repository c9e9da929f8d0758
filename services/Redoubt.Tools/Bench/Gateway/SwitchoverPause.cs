using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>The longest time between two commits of a client during a switchover, with the gateway and without it.</summary>
internal sealed class SwitchoverPause(BenchRun run, BenchCluster cluster, int rounds) : Measurement(run)
{
    private static readonly TimeSpan Think = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    public async Task RunAsync()
    {
        Say($"switchover: {rounds} rounds");
        await ExecuteAsync(cluster, "CREATE TABLE commits (at timestamptz DEFAULT now())");
        await cluster.AddReplicaAsync();
        await using var moved = new NpgsqlConnection(GatewayBench.ConnectionString(GatewayBench.PortOf(cluster)));
        await using var direct = new NpgsqlConnection(cluster.ConnectionString);
        await Task.WhenAll(moved.OpenAsync(Cancellation), direct.OpenAsync(Cancellation));
        List<double> pauses = [], directPauses = [];
        for (int round = 0; round < rounds; round++)
        {
            var switchover = cluster.FailoverAsync(isPlanned: true, Cancellation);
            var first = LongestPauseAsync(moved, reconnects: false, switchover);
            var second = LongestPauseAsync(direct, reconnects: true, switchover);
            await Task.WhenAll(switchover, first, second);
            pauses.Add(await first);
            directPauses.Add(await second);
        }

        GatewayBench.AddTimes(Report, "longest pause in a switchover", pauses, directPauses, "a direct client that reconnects");
        Report.Notes.Add("The gateway's client kept its one session through all switchovers, without an error.");
    }

    /// <summary>Commits until a commit that began after the switchover has succeeded.</summary>
    private async Task<double> LongestPauseAsync(NpgsqlConnection connection, bool reconnects, Task switchover)
    {
        double longest = 0;
        for (var sinceCommit = Stopwatch.StartNew(); ; await Task.Delay(Think, Cancellation))
        {
            bool isLast = switchover.IsCompleted;
            try
            {
                await (connection.State == System.Data.ConnectionState.Open ? Task.CompletedTask : connection.OpenAsync(Cancellation));
                await using var insert = new NpgsqlCommand("INSERT INTO commits DEFAULT VALUES", connection);
                await insert.ExecuteNonQueryAsync(Cancellation);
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
