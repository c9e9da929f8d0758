namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Measures the resident memory of a client that has logged in and sends nothing, in the gateway and in PgBouncer.</summary>
internal sealed class IdleConnections(BenchRun run, BenchCluster cluster, int count) : Measurement(run)
{
    public async Task RunAsync()
    {
        foreach (bool usesTls in GatewayBench.TlsModes(Options))
        {
            Say($"connections: opening {count}{(usesTls ? " with TLS" : "")}");
            string gateway = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster), usesTls);
            int pid = await GatewayBench.RestartAsync(cluster, usesTls, Cancellation);
            double own = await MeasureAsync(gateway, pid);

            await using var bouncer = await PgBouncer.StartAsync(cluster, usesTls, Cancellation);
            double? peer = bouncer is null ? null
                : await MeasureAsync(GatewayBench.ConnectionString(bouncer.Port, usesTls), bouncer.Pid);
            string name = $"memory per idle connection{(usesTls ? ", TLS" : "")}";
            Report.Add(name, "KiB", own, peer, bouncer is null ? null : PgBouncer.Name, label: $"{name} ({count} of them)");
        }
    }

    /// <returns>KiB for each connection.</returns>
    private async Task<double> MeasureAsync(string connectionString, int pid)
    {
        await using var clients = new IdleClients(connectionString);
        return await clients.OpenAsync(pid, count, sql: null, Cancellation);
    }
}
