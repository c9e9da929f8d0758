using System.Diagnostics;
using System.Globalization;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Replicas;

/// <summary>
/// What replicas take: time from the command to the first answer at several sizes, how long after a commit a query on one sees it, and what the primary's clients
/// lose by them; the last two beside stock streaming standbys that no commit waits for.
/// </summary>
internal sealed class ReplicaBench(BenchRun run) : Measurement(run)
{
    /// <summary>So large that nine in ten of 10,000 writes change a page that no earlier one changed.</summary>
    private const int ScaleOfNew = 30;

    private const string New = "new", Load = "load";
    private const int Clients = 8;
    private const string Peer = "stock streaming standbys";
    private static readonly int[] Numbers = [1, 3];
    private static readonly string[] OfReplicas = [Roles.Replicas, Roles.WalReceivers, Roles.StandbyStartups, Roles.StandbyRest];

    private static readonly NumbersOption Scales =
        new("--scale", "pgbench scale factors at which a replica is added.", [1, 30, 100], Most: 10_000);

    private static readonly NumbersOption Rates =
        new("--rate", "Write rates, per second, at which the lag is measured.", [1000, 2000], Most: 100_000);

    private static readonly ChoiceOption Part = ChoiceOption.OnePart(
        [New, Load],
        "new: the lag of a replica that holds no pages yet, at one --rate (default 1000) "
            + $"and one --scale (default {ScaleOfNew}); load: start times, then lag and throughput with one and three replicas.");

    public static Benchmark Declaration => new("replica", run => new ReplicaBench(run).RunAsync())
    {
        Summary = "Measure a replica's start time, its lag and its cost to the primary, against a stock streaming standby.",
        Example = "--seconds 10",
        Options = [NumberOption.Seconds(10), Scales, Rates, Part],
        Repetitions = 2,
        CopiesForZoneDelay = 1,
    };

    public Task RunAsync()
    {
        int[] scales = Value(Scales), rates = Value(Rates);
        if (Run.Parts is [New] && ((Run.IsGiven(Scales) && scales.Length > 1) || (Run.IsGiven(Rates) && rates.Length > 1)))
        {
            throw CliException.Usage($"--part {New} measures one replica", "give one --scale and one --rate.");
        }

        return RunPartsAsync(
            (Load, () => LoadAsync(scales, rates)),
            (New, new NewReplicaBench(Run, Run.IsGiven(Scales) ? scales[^1] : ScaleOfNew, rates[0]).RunAsync));
    }

    private async Task LoadAsync(int[] scales, int[] rates)
    {
        var (ours, theirs) = await Run.InTurnAsync(
            async () =>
            {
                await using var redoubt = await StartRedoubtAsync();
                foreach (int scale in scales)
                {
                    Say($"scale {scale}");
                    await new PgBench(redoubt.ConnectionString).InitializeAsync(scale, Cancellation);
                    long began = Stopwatch.GetTimestamp();
                    string replica = await redoubt.AddReplicaAsync();
                    _ = await QueryAsync<int>(replica, "SELECT abalance FROM pgbench_accounts WHERE aid = 1");
                    Report.Add($"from the command to the first answer, scale {scale}", "ms", Stopwatch.GetElapsedTime(began).TotalMilliseconds,
                        label: $"replica add to the first query, scale {scale}");
                    await redoubt.RemoveReplicasAsync();
                }

                return await MeasureAsync(redoubt, redoubt.AddReplicaAsync, scales[^1], rates);
            },
            async () =>
            {
                Say($"stock PostgreSQL, scale {scales[^1]}");
                await using var stock = await StartStockAsync(Options.WithoutFullPages);
                await new PgBench(stock.ConnectionString).InitializeAsync(scales[^1], Cancellation);
                return await MeasureAsync(stock, () => stock.AddStandbyAsync(Cancellation), scales[^1], rates);
            });

        foreach (var (our, their) in ours.Zip(theirs))
        {
            our.AddTo(Report, their, ours[0], theirs[0]);
        }

        Report.Notes.Add("Replay lag is the time from the acknowledgement of a write until a query on the replica, polled continuously, finds its WAL replayed. Each write is a transaction.");
        Report.Notes.Add("The figure for separate hardware is an estimate: the replicas' CPU time is credited to the other processes in proportion. The remaining loss is the primary's cost of replication.");
    }

    /// <summary>With no replica, with one, with three.</summary>
    private async Task<List<Figures>> MeasureAsync(IBenchSide side, Func<Task<string>> add, int scale, int[] rates)
    {
        // The first run after loading is quicker than the ones to come, or slower.
        _ = await CommitTurn.RunAsync(side, Clients, Options.Seconds, countSystemCalls: false, Cancellation);
        Say($"{Clients} clients without replicas");
        var all = new List<Figures> { new(0, await CommitTurn.RunAsync(side, Clients, Options.Seconds, countSystemCalls: false, Cancellation), []) };
        string replica = "";
        foreach (int number in Numbers)
        {
            for (int have = all[^1].Replicas; have < number; have++)
            {
                replica = await add();
            }

            Say(string.Create(CultureInfo.InvariantCulture, $"{Clients} clients with {number}; then {string.Join(", ", rates)} and the highest possible write rate"));
            var turn = await CommitTurn.RunAsync(side, Clients, Options.Seconds, countSystemCalls: false, Cancellation);
            var lags = new List<LagFigures>();
            foreach (int rate in rates.Append(0))
            {
                lags.Add(await LagAsync(side.ConnectionString, replica, rate, Options.Seconds, scale));
            }

            all.Add(new Figures(number, turn, lags));
        }

        return all;
    }

    /// <summary>Commits, and asks the replica until it has replayed that, while pgbench writes.</summary>
    private async Task<LagFigures> LagAsync(string primary, string replica, int rate, int seconds, int scale)
    {
        var load = new PgBench(primary).WriteRowsAsync(Clients, seconds, rate, scale, Cancellation);
        var samples = await LagProbe.RunAsync(primary, replica, load, Cancellation);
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
