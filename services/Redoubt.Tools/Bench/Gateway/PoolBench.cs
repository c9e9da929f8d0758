using Redoubt.Local.Clusters;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Many clients on few backends: the gateway's pool and PgBouncer's transaction mode, each with its idle clients.</summary>
internal sealed class PoolBench(BenchCluster cluster, BenchOptions options, int clients)
{
    private const int Backends = 20;
    private const int MaxRounds = 3;

    private const string FirstStatement = "SELECT 1";

    private int Active => Math.Max(1, clients / 5);

    private int Idle => Math.Max(1, clients - Active);

    public async Task RunAsync(BenchReport report, CancellationToken cancellation)
    {
        await new PgBench(cluster.ConnectionString).InitializeAsync(scale: 1, cancellation);
        var plain = new LocalGatewaySpec(GatewayBench.PortOf(cluster));
        await cluster.Supervisor.SetGatewayAsync(plain with { PoolSize = Backends });
        foreach (bool usesTls in options.WithoutTls ? [false] : new[] { false, true })
        {
            await CompareAsync(report, usesTls, cancellation);
        }

        await cluster.Supervisor.SetGatewayAsync(plain);
        report.Notes.Add($"Each pool had {Active} active and {Idle} idle clients on {Backends} backends.");
    }

    private async Task CompareAsync(BenchReport report, bool usesTls, CancellationToken cancellation)
    {
        string suffix = usesTls ? ", TLS" : "";
        options.Say($"pool: opening {Idle} idle clients{suffix}");
        int pid = await GatewayBench.RestartAsync(cluster, usesTls, cancellation);
        await using var bouncer = await PgBouncer.StartAsync(cluster, usesTls, cancellation, Backends);
        string own = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster), usesTls);
        string? peer = bouncer is null ? null : GatewayBench.ConnectionString(bouncer.Port, usesTls);
        await using var ownIdle = new IdleClients(own);
        await using var peerIdle = peer is null ? null : new IdleClients(peer);
        double memory = await ownIdle.OpenAsync(pid, Idle, FirstStatement, cancellation);
        double? peerMemory = peerIdle is null ? null : await peerIdle.OpenAsync(bouncer!.Pid, Idle, FirstStatement, cancellation);
        report.Add($"pool, memory per idle client{suffix}", "KiB", memory, peerMemory, peer is null ? null : PgBouncer.PoolName);

        foreach (string protocol in (string[])["simple", "prepared"])
        {
            string name = $"pool, pgbench -S, {protocol}{suffix}";
            options.Say(name);
            await using var ownActive = await new PgBench(own).SelectInTurnsAsync(Active, protocol, cancellation);
            if (peer is null)
            {
                report.Add(name, "tps", await ownActive.RunAsync(options.Seconds, cancellation));
                continue;
            }

            // An application would have to do without named statements there.
            bool isUnnamed = protocol == "prepared" && !bouncer!.KeepsStatements;
            await using var peerActive =
                await new PgBench(peer).SelectInTurnsAsync(Active, isUnnamed ? "extended" : protocol, cancellation);
            var rounds = new List<(double, double)>();
            for (int round = 0; round < Math.Min(MaxRounds, options.Seconds); round++)
            {
                rounds.Add(await (options with { Round = round }).InTurnAsync(
                    () => ownActive.RunAsync(options.Seconds, cancellation), () => peerActive.RunAsync(options.Seconds, cancellation)));
            }

            report.Add(name, "tps", rounds, PgBouncer.PoolName + (isUnnamed ? ", unnamed statements (named ones need 1.21)" : ""));
        }
    }
}
