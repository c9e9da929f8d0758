using Npgsql;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Measures a client's longest time between two commits during a switchover, with the gateway and without it.</summary>
internal sealed class SwitchoverPause(BenchRun run, BenchCluster cluster, int rounds) : Measurement(run)
{
    private static readonly TimeSpan Think = TimeSpan.FromMilliseconds(5);

    public async Task RunAsync()
    {
        Say($"switchover: {rounds} rounds");
        await ExecuteAsync(cluster, PauseProbe.Table);
        await cluster.AddReplicaAsync();
        await using var moved = new NpgsqlConnection(GatewayBench.ConnectionString(GatewayBench.PortOf(cluster)));
        await using var direct = new NpgsqlConnection(cluster.ConnectionString);
        await Task.WhenAll(moved.OpenAsync(Cancellation), direct.OpenAsync(Cancellation));
        List<double> pauses = [], directPauses = [];
        for (int round = 0; round < rounds; round++)
        {
            var switchover = cluster.FailoverAsync(isPlanned: true, Cancellation);
            var first = new PauseProbe(moved).RunAsync(switchover, Think, Cancellation);
            var second = new PauseProbe(direct, cluster.ConnectionString).RunAsync(switchover, Think, Cancellation);
            await Task.WhenAll(switchover, first, second);
            pauses.Add((await first).TotalMilliseconds);
            directPauses.Add((await second).TotalMilliseconds);
        }

        GatewayBench.AddTimes(Report, "longest pause in a switchover", pauses, directPauses, "a direct client that reconnects");
        Report.Notes.Add("The gateway's client kept its one session through all switchovers, without an error.");
    }
}
