namespace Redoubt.Tools.Bench.Gateway;

/// <summary><c>pgbench -S</c> through the gateway and through PgBouncer, in turns of one second.</summary>
internal sealed class ProxyThroughput(BenchRun run, BenchCluster cluster) : Measurement(run)
{
    private static readonly (int Clients, string Protocol)[] Loads = [(1, "simple"), (1, "prepared"), (16, "simple"), (16, "prepared")];

    public async Task RunAsync()
    {
        await new PgBench(cluster.ConnectionString).InitializeAsync(scale: 1, Cancellation);
        foreach (bool usesTls in GatewayBench.TlsModes(Options))
        {
            await using var bouncer = await PgBouncer.StartAsync(cluster, usesTls, Cancellation);
            int[] ports = bouncer is null ? [GatewayBench.PortOf(cluster)] : [GatewayBench.PortOf(cluster), bouncer.Port];
            var sides = ports.Select(port => new PgBench(GatewayBench.ConnectionString(port, usesTls))).ToList();
            foreach (var (clients, protocol) in Loads)
            {
                string name = $"pgbench -S, {clients} {(clients == 1 ? "client" : "clients")}, {protocol}{(usesTls ? ", TLS" : "")}";
                Say($"throughput: {name}");
                var tps = await Turns.TakeAsync(
                    sides, Options.Seconds, async (side, _) => (await side.SelectAsync(clients, seconds: 1, protocol, Cancellation)).Tps);
                Report.Add(name, "tps", tps[0].Average(), tps.ElementAtOrDefault(1)?.Average(), bouncer is null ? null : PgBouncer.Name);
            }
        }
    }
}
