using System.Diagnostics;
using System.Globalization;
using Redoubt.Tools.Bench.Replicas;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>
/// What replicas take: time from the command to the first answer at several sizes, how long after a commit a query on one sees it, and what the primary's clients
/// lose by them; the last two beside stock streaming standbys that no commit waits for.
/// </summary>
internal static class ReplicaBench
{
    private const int Clients = 8;
    private const string Peer = "stock streaming standbys";
    private static readonly int[] Numbers = [1, 3];
    private static readonly string[] OfReplicas = [Roles.Replicas, Roles.WalReceivers, Roles.StandbyStartups, Roles.StandbyRest];

    public static async Task<BenchReport> RunAsync(BenchOptions options, int[] scales, int[] rates, CancellationToken cancellation)
    {
        var report = new BenchReport("replica");
        var (ours, theirs) = await options.InTurnAsync(
            async () =>
            {
                await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
                foreach (int scale in scales)
                {
                    options.Say($"scale {scale}");
                    await new PgBench(redoubt.ConnectionString).InitializeAsync(scale, cancellation);
                    long began = Stopwatch.GetTimestamp();
                    string replica = await redoubt.AddReplicaAsync();
                    _ = await BenchSql.QueryAsync<int>(replica, "SELECT abalance FROM pgbench_accounts WHERE aid = 1", cancellation);
                    report.Add($"from the command to the first answer, scale {scale}", "ms", Stopwatch.GetElapsedTime(began).TotalMilliseconds,
                        label: $"replica add to the first query, scale {scale}");
                    await redoubt.RemoveReplicasAsync();
                }

                return await MeasureAsync(redoubt, redoubt.AddReplicaAsync, options, scales[^1], rates, cancellation);
            },
            async () =>
            {
                options.Say($"stock PostgreSQL, scale {scales[^1]}");
                await using var stock = await StockCluster.StartAsync(options.WithoutFullPages, cancellation);
                await new PgBench(stock.ConnectionString).InitializeAsync(scales[^1], cancellation);
                return await MeasureAsync(stock, () => stock.AddStandbyAsync(cancellation), options, scales[^1], rates, cancellation);
            });

        foreach (var (our, their) in ours.Zip(theirs))
        {
            our.AddTo(report, their, ours[0], theirs[0]);
        }

        report.Notes.Add("Replay lag is the time from the acknowledgement of a write until a query on the replica, polled continuously, finds its WAL replayed. Each write is a transaction.");
        report.Notes.Add("The figure for separate hardware is an estimate: the replicas' CPU time is credited to the other processes in proportion. The remaining loss is the primary's cost of replication.");
        return report;
    }

    /// <summary>With no replica, with one, with three.</summary>
    private static async Task<List<Figures>> MeasureAsync(IBenchSide side, Func<Task<string>> add, BenchOptions options, int scale, int[] rates, CancellationToken cancellation)
    {
        // The first run after loading is quicker than the ones to come, or slower.
        _ = await CommitTurn.RunAsync(side, Clients, options.Seconds, countSystemCalls: false, cancellation);
        options.Say($"{Clients} clients without replicas");
        var all = new List<Figures> { new(0, await CommitTurn.RunAsync(side, Clients, options.Seconds, countSystemCalls: false, cancellation), []) };
        string replica = "";
        foreach (int number in Numbers)
        {
            for (int have = all[^1].Replicas; have < number; have++)
            {
                replica = await add();
            }

            options.Say(string.Create(CultureInfo.InvariantCulture, $"{Clients} clients with {number}; then {string.Join(", ", rates)} and the highest possible write rate"));
            var turn = await CommitTurn.RunAsync(side, Clients, options.Seconds, countSystemCalls: false, cancellation);
            var lags = new List<LagFigures>();
            foreach (int rate in rates.Append(0))
            {
                lags.Add(await LagAsync(side.ConnectionString, replica, rate, options.Seconds, scale, cancellation));
            }

            all.Add(new Figures(number, turn, lags));
        }

        return all;
    }

    /// <summary>Commits, and asks the replica until it has replayed that, while pgbench writes.</summary>
    private static async Task<LagFigures> LagAsync(string primary, string replica, int rate, int seconds, int scale, CancellationToken cancellation)
    {
        var load = new PgBench(primary).WriteRowsAsync(Clients, seconds, rate, scale, cancellation);
        var samples = await LagProbe.RunAsync(primary, replica, load, cancellation);
        return new LagFigures(
            rate, (await load).Tps, LatencyFigures.Of([.. samples.Select(s => s.ReceivedMs)]), LatencyFigures.Of([.. samples.Select(s => s.ReplayedMs)]));
    }

    /// <summary>How long after a commit its log was there, and was replayed, at so many writes a second; wanted 0: as many as there could be.</summary>
    private sealed record LagFigures(int Wanted, double Writes, LatencyFigures Received, LatencyFigures Replayed);

    private sealed record Figures(int Replicas, TurnFigures Turn, List<LagFigures> Lags)
    {
        /// <summary>Transactions a second, the processor time that the replicas took given back.</summary>
        private double Elsewhere => Turn.Tps / (1 - (OfReplicas.Sum(r => Turn.Roles.GetValueOrDefault(r).CpuSeconds) / (Turn.Machine.BusySeconds + Turn.Machine.IdleSeconds)));

        private double BesidesUs => Turn.Roles.Where(r => r.Key != Roles.PgBench && !OfReplicas.Contains(r.Key)).Sum(r => r.Value.CpuSeconds) * 1e6 / Turn.Transactions;

        /// <summary>Adds what was measured with so many replicas on both sides, beside what was without any.</summary>
        public void AddTo(BenchReport report, Figures peer, Figures ours, Figures theirs)
        {
            string with = Replicas == 1 ? "1 replica" : $"{Replicas} replicas";
            foreach (var (lag, other) in Lags.Zip(peer.Lags))
            {
                string at = lag.Wanted > 0 ? $"at {lag.Wanted} writes/s" : "at all that can be written";
                string rate = lag.Wanted > 0 ? at : "at the maximum write rate";
                report.Add($"behind {at}, {with}, median", "ms", lag.Replayed.MedianMs, other.Replayed.MedianMs, Peer,
                    label: $"replay lag {rate}, {with}, p50");
                report.Add($"behind {at}, {with}, 99 of 100", "ms", lag.Replayed.P99Ms, other.Replayed.P99Ms, Peer,
                    label: $"replay lag {rate}, {with}, p99");
                report.AddPart(with, $"{at}: made", "tps", lag.Writes, other.Writes, Peer, label: $"{rate}: write rate reached");
                report.AddPart(with, $"{at}: until the log is there, 99 of 100", "ms", lag.Received.P99Ms, other.Received.P99Ms, Peer,
                    label: $"{rate}: receive lag, p99");
            }

            if (Replicas > 0)
            {
                report.Add($"transactions with {with}, of those without", "1", Turn.Tps / ours.Turn.Tps, peer.Turn.Tps / theirs.Turn.Tps, Peer,
                    label: $"throughput with {with}, relative to none");
                report.Add($"the same, had {(Replicas == 1 ? "it" : "they")} a machine of {(Replicas == 1 ? "its" : "their")} own", "1", Elsewhere / ours.Turn.Tps, peer.Elsewhere / theirs.Turn.Tps, Peer,
                    label: $"the same with {with} on separate hardware, estimated");
            }

            report.AddPart(with, $"transactions of {Clients} clients", "tps", Turn.Tps, peer.Turn.Tps, Peer,
                label: $"throughput of {Clients} clients");
            report.AddPart(with, "processor time a transaction: replicas", "us", Turn.CpuUs(OfReplicas), peer.Turn.CpuUs(OfReplicas), Peer,
                label: "CPU time per transaction: replicas");
            report.AddPart(with, "processor time a transaction: all but them and pgbench", "us", BesidesUs, peer.BesidesUs, Peer,
                label: "CPU time per transaction: all except replicas and pgbench");
        }
    }
}
