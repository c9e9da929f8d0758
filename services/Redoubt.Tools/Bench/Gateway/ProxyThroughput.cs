namespace Redoubt.Tools.Bench.Gateway;

/// <summary><c>pgbench -S</c> through the gateway and through PgBouncer, in turns of one second.</summary>
internal static class ProxyThroughput
{
    private static readonly (int Clients, string Protocol)[] Loads = [(1, "simple"), (1, "prepared"), (16, "simple"), (16, "prepared")];

    public static async Task RunAsync(BenchReport report, BenchCluster cluster, BenchOptions options, CancellationToken cancellation)
    {
        await new PgBench(cluster.ConnectionString).InitializeAsync(scale: 1, cancellation);
        foreach (bool usesTls in options.WithoutTls ? [false] : new[] { false, true })
        {
            await using var bouncer = await PgBouncer.StartAsync(cluster, usesTls, cancellation);
            int[] ports = bouncer is null ? [GatewayBench.PortOf(cluster)] : [GatewayBench.PortOf(cluster), bouncer.Port];
            var sides = ports.Select(port => new PgBench(GatewayBench.ConnectionString(port, usesTls))).ToList();
            foreach (var (clients, protocol) in Loads)
            {
                string name = $"pgbench -S, {clients} {(clients == 1 ? "client" : "clients")}, {protocol}{(usesTls ? ", TLS" : "")}";
                options.Say($"throughput: {name}");
                double[] tps = new double[sides.Count];
                for (int round = 0; round < options.Seconds; round++)
                {
                    // Each side goes first in every other round.
                    foreach (var (index, side) in round % 2 == 0 ? sides.Index() : sides.Index().Reverse())
                    {
                        tps[index] += (await side.SelectAsync(clients, seconds: 1, protocol, cancellation)).Tps / options.Seconds;
                    }
                }

                report.Add(name, "tps", tps[0], bouncer is null ? null : tps[1], bouncer is null ? null : PgBouncer.Name);
            }
        }
    }
}
