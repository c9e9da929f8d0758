namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Measures many clients on few backends, in the gateway's pool and in PgBouncer's transaction mode, with idle clients.</summary>
internal sealed class PoolBench(BenchRun run, BenchCluster cluster, int clients) : Measurement(run)
{
    private const int Backends = 20;
    private const int MaxRounds = 3;

    private const string FirstStatement = "SELECT 1";

    private int Active => Math.Max(1, clients / 5);

    private int Idle => Math.Max(1, clients - Active);

    public async Task RunAsync()
    {
        await new PgBench(cluster.ConnectionString).InitializeAsync(scale: 1, Cancellation);
        var plain = cluster.Supervisor.Host.Spec;
        await cluster.Supervisor.Host.SetGatewayAsync(plain.WithOption("gateway.pool.size", Backends));
        foreach (bool usesTls in GatewayBench.TlsModes(Options))
        {
            await CompareAsync(usesTls);
        }

        await cluster.Supervisor.Host.SetGatewayAsync(plain);
        Report.Notes.Add($"Each pool had {Active} active and {Idle} idle clients on {Backends} backends.");
    }

    private async Task CompareAsync(bool usesTls)
    {
        string suffix = usesTls ? ", TLS" : "";
        Say($"pool: opening {Idle} idle clients{suffix}");
        int pid = await GatewayBench.RestartAsync(cluster, usesTls, Cancellation);
        await using var bouncer = await PgBouncer.StartAsync(cluster, usesTls, Cancellation, Backends);
        string own = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster), usesTls);
        string? peer = bouncer is null ? null : GatewayBench.ConnectionString(bouncer.Port, usesTls);
        await using var ownIdle = new IdleClients(own);
        await using var peerIdle = peer is null ? null : new IdleClients(peer);
        double memory = await ownIdle.OpenAsync(pid, Idle, FirstStatement, Cancellation);
        double? peerMemory = peerIdle is null ? null : await peerIdle.OpenAsync(bouncer!.Pid, Idle, FirstStatement, Cancellation);
        Report.Add($"pool, memory per idle client{suffix}", "KiB", memory, peerMemory, peer is null ? null : PgBouncer.PoolName);

        foreach (string protocol in (string[])["simple", "prepared"])
        {
            string name = $"pool, pgbench -S, {protocol}{suffix}";
            Say(name);
            using var ownActive = new PgBench(own).SelectInTurns(Active, protocol);
            await ownActive.LogInAsync(Cancellation);
            if (peer is null)
            {
                Report.Add(name, "tps", await ownActive.RunAsync(Options.Seconds, Cancellation));
                continue;
            }

            // PgBouncer before 1.21 cannot pool named statements, so the baseline uses unnamed ones, as an application would have to.
            bool isUnnamed = protocol == "prepared" && !bouncer!.KeepsStatements;
            using var peerActive = new PgBench(peer).SelectInTurns(Active, isUnnamed ? "extended" : protocol);
            await peerActive.LogInAsync(Cancellation);
            var rounds = await Turns.AlternateAsync(
                Math.Min(MaxRounds, Options.Seconds),
                () => ownActive.RunAsync(Options.Seconds, Cancellation),
                () => peerActive.RunAsync(Options.Seconds, Cancellation));
            Report.Add(name, "tps", rounds, PgBouncer.PoolName + (isUnnamed ? ", unnamed statements (named ones need 1.21)" : ""));
        }
    }
}
