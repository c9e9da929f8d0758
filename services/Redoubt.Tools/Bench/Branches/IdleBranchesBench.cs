using Redoubt.Local.Requests;

namespace Redoubt.Tools.Bench.Branches;

/// <summary>The commits of two clusters with the same history, of which one has idle branches. They take turns.</summary>
internal static class IdleBranchesBench
{
    private const int Clients = 16;
    private const int Scale = 20;
    private const string Peer = "a cluster without branches";

    /// <summary>Changes scattered pages, so that every branch pins versions of its own.</summary>
    private const string Change = "UPDATE pgbench_accounts SET abalance = abalance + 1 "
        + "WHERE aid = ANY (ARRAY(SELECT 1 + floor(random() * 2000000)::int FROM generate_series(1, 20)))";

    public static async Task RunAsync(BenchReport report, BenchOptions options, BranchBenchOptions own, CancellationToken cancellation)
    {
        options.Say($"idle: loading two clusters, and making {own.Branches} branches of one");
        await using var branched = await BenchCluster.StartAsync(options, cancellation, hasGateway: true);
        await using var plain = await BenchCluster.StartAsync(options, cancellation, hasGateway: true, suffix: "-plain");
        await new PgBench(branched.ConnectionString).InitializeAsync(Scale, cancellation);
        await new PgBench(plain.ConnectionString).InitializeAsync(Scale, cancellation);
        var lsns = new HashSet<string>();
        for (int i = 0; i < own.Branches; i++)
        {
            await BenchSql.ExecuteAsync(plain.ConnectionString, Change, cancellation);
            await BenchSql.ExecuteAsync(branched.ConnectionString, Change, cancellation);
            lsns.Add((await BranchBench.AskAsync(branched, BranchVerb.Create, $"idle-{i}"))[0].Lsn);
        }

        List<double> with = [], without = [];

        // Round 0 warms up. Each side goes first in every other round.
        for (int round = 0; round <= own.Rounds; round++)
        {
            options.Say($"idle: {(round == 0 ? "warm-up" : $"round {round} of {own.Rounds}")}, {options.Seconds} s on each cluster");
            foreach (bool hasBranches in (bool[])[round % 2 == 0, round % 2 != 0])
            {
                using (await ((IBenchSide)(hasBranches ? plain : branched)).PauseAsync())
                {
                    var side = hasBranches ? branched : plain;
                    var turn = await CommitTurn.RunAsync(side, Clients, options.Seconds, countSystemCalls: false, cancellation);
                    (hasBranches ? with : without).AddRange(round == 0 ? [] : [turn.Tps]);
                }
            }
        }

        report.Add($"{Clients} clients, {own.Branches} idle branches", "tps", with.Average(), without.Average(), Peer);
        report.Add(
            $"resident memory of a storage process, {own.Branches} idle branches",
            "MiB",
            (await branched.MemoryAsync("VmRSS")).Storage,
            (await plain.MemoryAsync("VmRSS")).Storage,
            Peer);
        report.Notes.Add($"The idle branches are at {lsns.Count} distinct LSNs. "
            + $"The ratio of the commits has a standard error of {SnapshotBench.StandardError(with, without):0.000}.");
    }
}
