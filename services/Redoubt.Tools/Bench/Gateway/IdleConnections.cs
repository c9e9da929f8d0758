namespace Redoubt.Tools.Bench.Gateway;

/// <summary>The resident memory that a client costs who has logged in and sends nothing, in the gateway and in PgBouncer.</summary>
internal static class IdleConnections
{
    public static async Task RunAsync(
        BenchReport report, BenchCluster cluster, BenchOptions options, int count, CancellationToken cancellation)
    {
        foreach (bool usesTls in options.WithoutTls ? [false] : new[] { false, true })
        {
            options.Say($"connections: opening {count}{(usesTls ? " with TLS" : "")}");
            string gateway = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster), usesTls);
            int pid = await GatewayBench.RestartAsync(cluster, usesTls, cancellation);
            double own = await MeasureAsync(gateway, pid, count, cancellation);

            await using var bouncer = await PgBouncer.StartAsync(cluster, usesTls, cancellation);
            double? peer = bouncer is null ? null
                : await MeasureAsync(GatewayBench.ConnectionString(bouncer.Port, usesTls), bouncer.Pid, count, cancellation);
            string name = $"memory per idle connection{(usesTls ? ", TLS" : "")}";
            report.Add(name, "KiB", own, peer, bouncer is null ? null : PgBouncer.Name, label: $"{name} ({count} of them)");
        }
    }

    /// <returns>KiB for each connection.</returns>
    private static async Task<double> MeasureAsync(string connectionString, int pid, int count, CancellationToken cancellation)
    {
        await using var clients = new IdleClients(connectionString);
        return await clients.OpenAsync(pid, count, sql: null, cancellation);
    }
}
