using Redoubt.Control.Status;
using Redoubt.Postgres.Queries;
using Redoubt.Tools.Bench.Usage;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>
/// pgbench on four clusters with the same data, in turns. Each primary's CPU time is counted over all turns, the others' included,
/// so that what it does after its own turn counts too: autovacuum, decoding, advancing the slot.
/// </summary>
internal sealed class PrimaryCostBench(BenchRun run, int rounds) : Measurement(run)
{
    private const int Clients = 8;
    private const int Scale = 8;
    private const string Peer = "wal_level = replica";
    private const string ReadSlot = "baseline";
    private const string IdleSlot = "unread";

    public async Task RunAsync()
    {
        Say("cost: loading four clusters");
        await using var plain = await StartRedoubtAsync(Options.With("wal_level", "replica"));
        await using var unread = await StartRedoubtAsync(suffix: "-logical");
        await using var streamed = await StartRedoubtAsync(suffix: "-streamed");
        await using var decoding = await StartRedoubtAsync(suffix: "-decoding");
        Side[] sides =
        [
            new(Peer, plain), new("wal_level = logical", unread), new("with a stream", streamed),
            new($"with {RecvLogical.Program}", decoding),
        ];
        await Task.WhenAll(sides.Select(side => LoadAsync(side.Cluster)));
        await using var stream = new BenchStream(streamed);
        await stream.CreateAsync(Cancellation);
        await stream.CatchUpAsync(Cancellation);
        await RecvLogical.PublishAsync(decoding, Cancellation);
        await RecvLogical.CreateSlotAsync(decoding, ReadSlot, Cancellation);
        using var baseline = new RecvLogical(decoding, ReadSlot);
        Say("cost: warm-up");
        foreach (var side in sides)
        {
            await new PgBench(side.Cluster.ConnectionString).TransactionsAsync(Clients, Math.Min(Options.Seconds, 2), Cancellation);
        }

        var end = await stream.CatchUpAsync(Cancellation);
        await RecvLogical.CreateSlotAsync(decoding, IdleSlot, Cancellation);
        long eventsBefore = (await stream.StatusAsync(Cancellation)).Events;
        await Task.WhenAll(sides.Select(side => side.BeginAsync(Cancellation)));
        for (int round = 0; round < rounds; round++)
        {
            Say($"cost: round {round + 1} of {rounds}, {Options.Seconds} s on each cluster");
            foreach (var side in Turns.InOrder(sides, round))
            {
                side.Turns.Add(await new PgBench(side.Cluster.ConnectionString).TransactionsAsync(Clients, Options.Seconds, Cancellation));
                end = side.Cluster == streamed ? await stream.CatchUpAsync(Cancellation) : end;
            }
        }

        await AwaitSlotAsync(streamed, end);
        var costs = await Task.WhenAll(sides.Select(side => side.EndAsync(Cancellation)));

        // A transaction of pgbench updates three rows and inserts one. An update that adds 0 is published too.
        long events = (await stream.StatusAsync(Cancellation)).Events - eventsBefore;
        if (events != 4 * sides[2].Transactions || baseline.WrittenBytes() == 0)
        {
            throw new CliException(
                $"The stream published {events} events for {sides[2].Transactions} transactions, "
                + $"and {RecvLogical.Program} {baseline.WrittenBytes()} bytes",
                "report this as a bug.");
        }

        foreach (var (side, cost) in sides.Zip(costs).Skip(1))
        {
            Report.Add($"{side.Name}: {Clients} clients", "tps", side.Tps, sides[0].Tps, Peer);
            Report.Add($"{side.Name}: the primary's CPU time per transaction", "µs", cost.CpuMicroseconds, costs[0].CpuMicroseconds, Peer);
            Report.Add($"{side.Name}: WAL per transaction", "bytes", cost.WalBytes, costs[0].WalBytes, Peer);
        }

        double advance = await AdvanceAsync(decoding) / sides[3].Transactions;
        Report.Add("advancing a slot: CPU time per transaction", "µs", advance, costs[0].CpuMicroseconds, $"a transaction with {Peer}");
        Report.Notes.Add("The stream and its reader share this machine's cores with the primary, so tps overstates their cost to it; "
            + "compare the primary's CPU time.");
    }

    private async Task LoadAsync(BenchCluster cluster)
    {
        await new PgBench(cluster.ConnectionString).InitializeAsync(Scale, Cancellation);
        await ExecuteAsync(cluster, "ALTER TABLE pgbench_history REPLICA IDENTITY FULL");
        await cluster.SettleAsync(Cancellation);
    }

    /// <summary>Waits in one session, which costs the primary next to nothing, until the stream has advanced its slot.</summary>
    private async Task AwaitSlotAsync(BenchCluster cluster, Lsn end)
    {
        await using var connection = await BenchSql.ConnectAsync(cluster.ConnectionString, Cancellation);
        string sql = $"SELECT bool_and(confirmed_flush_lsn >= '{end}') FROM pg_replication_slots";
        await StreamBench.UntilAsync(() => connection.ScalarAsync<bool>(sql, Cancellation), "the slot to advance", Cancellation);
    }

    /// <summary>Advances the unread slot over the WAL of all turns, and returns the CPU time of the backend that does it, in µs.</summary>
    private async Task<double> AdvanceAsync(BenchCluster cluster)
    {
        await using var connection = await BenchSql.ConnectAsync(cluster.ConnectionString, Cancellation);
        double Used() => ProcFile.RunSeconds($"/proc/{connection.ProcessID}")!.Value;
        double before = Used();
        await connection.ExecuteAsync($"SELECT pg_replication_slot_advance('{IdleSlot}', pg_current_wal_flush_lsn())", Cancellation);
        return (Used() - before) * 1e6;
    }

    private sealed record Side(string Name, BenchCluster Cluster)
    {
        private (UsageSnapshot Usage, long LogEnd) _begin;

        public List<PgBench.Result> Turns { get; } = [];

        public long Transactions => Turns.Sum(turn => turn.Transactions);

        public double Tps => Turns.Average(turn => turn.Tps);

        public async Task BeginAsync(CancellationToken cancellation) => _begin = await LookAsync(cancellation);

        /// <summary>The CPU time of the agent and its PostgreSQL, and the WAL, per transaction since <see cref="BeginAsync"/>.</summary>
        public async Task<(double CpuMicroseconds, double WalBytes)> EndAsync(CancellationToken cancellation)
        {
            var (usage, logEnd) = await LookAsync(cancellation);
            double seconds = UsageSnapshot.Between(_begin.Usage, usage).Values.Sum(role => role.CpuSeconds);
            return (seconds * 1e6 / Transactions, (double)(logEnd - _begin.LogEnd) / Transactions);
        }

        private async Task<(UsageSnapshot Usage, long LogEnd)> LookAsync(CancellationToken cancellation)
        {
            int agent = Cluster.Status.Processes.First(p => p.Role == ProcessRoles.Primary).Pid!.Value;
            var usage = UsageSnapshot.Take([new ProcessRoot(agent, Roles.OfCompute)]);
            return (usage, await BenchSql.LogEndAsync(Cluster.ConnectionString, cancellation));
        }
    }
}
