using Redoubt.Tools.Bench.Cold;

namespace Redoubt.Tools.Bench.Replicas;

/// <summary>Measures the lag of a new replica from its first answer on, while it has no pages, against a new stock standby.</summary>
internal sealed class NewReplicaBench(BenchRun run, int scale, int rate) : Measurement(run)
{
    private const int Clients = 8;
    private const int LeadInSeconds = 2;
    private const string Peer = "a new stock streaming standby";

    public async Task RunAsync()
    {
        var ((ours, pages), theirs) = await Run.InTurnAsync(MeasureRedoubtAsync, MeasureStockAsync);
        string of = $"new replica at {rate} writes/s";
        Report.Add($"replay lag of a {of}, p50", "ms", ours.Replayed.MedianMs, theirs.Replayed.MedianMs, Peer);
        Report.Add($"replay lag of a {of}, p99", "ms", ours.Replayed.P99Ms, theirs.Replayed.P99Ms, Peer);
        Report.Add("replay lag in its first second, p50", "ms", ours.FirstSecond.MedianMs, theirs.FirstSecond.MedianMs, Peer);
        Report.Add("replay lag in its first second, p99", "ms", ours.FirstSecond.P99Ms, theirs.FirstSecond.P99Ms, Peer);
        Report.Add("pages that it fetched per write", "pages", (pages.Fetched - pages.Warmed) / Math.Max(1, ours.Load.Transactions));
        Report.AddPart(of, "write rate reached", "tps", ours.Load.Tps, theirs.Load.Tps, Peer);
        Report.AddPart(of, "receive lag, p50", "ms", ours.Received.MedianMs, theirs.Received.MedianMs, Peer);
        Report.AddPart(of, "receive lag, p99", "ms", ours.Received.P99Ms, theirs.Received.P99Ms, Peer);
        Report.AddPart(of, "other pages, from self-warming", "pages", pages.Warmed, null);
        Report.AddPart(of, "commits probed", "commits", ours.Samples.Count, theirs.Samples.Count, Peer);
        Report.Notes.Add($"The new replica is measured at scale {scale}; the writes begin when it first answers.");
    }

    private async Task<(Turn Turn, PageCounters Pages)> MeasureRedoubtAsync()
    {
        await using var redoubt = await StartRedoubtAsync();
        var accounts = new AccountsTable(redoubt, Say);
        await accounts.EnsureAsync((int)Math.Round(scale * AccountsTable.HeapMiBOfScale), fillFactor: 100, Cancellation);

        // With a replica that is not measured, so that the probe's own code has been compiled.
        // It must leave no list of pages for the next one.
        redoubt.SetSelfWarming(false);
        string replica = await redoubt.AddReplicaAsync();
        await WriteAsync(redoubt.ConnectionString, replica, LeadInSeconds);
        await redoubt.RemoveReplicasAsync();
        redoubt.SetSelfWarming(true);

        Say($"a new replica at {rate} writes/s");
        replica = await redoubt.AddReplicaAsync();
        var before = await redoubt.ReplicaPagesAsync(Cancellation);
        var turn = await WriteAsync(redoubt.ConnectionString, replica, Options.Seconds);
        return (turn, await redoubt.ReplicaPagesAsync(Cancellation) - before);
    }

    private async Task<Turn> MeasureStockAsync()
    {
        Say($"a new stock standby at {rate} writes/s");
        await using var stock = await StartStockAsync(Options.WithoutFullPages);
        await new PgBench(stock.ConnectionString).InitializeAsync(scale, Cancellation);
        string standby = await stock.AddStandbyAsync(Cancellation);

        // The copy restarted the primary. This fills its buffers, as Redoubt's are, and has the probe's code compiled.
        await ExecuteAsync(stock, "SET enable_seqscan = off; SELECT sum(abalance) FROM pgbench_accounts WHERE aid > 0");
        await LagProbe.RunAsync(stock.ConnectionString, standby, Task.CompletedTask, Cancellation);
        return await WriteAsync(stock.ConnectionString, standby, Options.Seconds);
    }

    private async Task<Turn> WriteAsync(string primary, string replica, int seconds)
    {
        var load = new PgBench(primary).WriteRowsAsync(Clients, seconds, rate, scale, Cancellation);
        var samples = await LagProbe.RunAsync(primary, replica, load, Cancellation);
        return new Turn(await load, samples);
    }

    private sealed record Turn(PgBench.Result Load, List<LagSample> Samples)
    {
        public LatencyFigures Received => LatencyFigures.Of([.. Samples.Select(s => s.ReceivedMs)]);

        public LatencyFigures Replayed => LatencyFigures.Of([.. Samples.Select(s => s.ReplayedMs)]);

        public LatencyFigures FirstSecond => LatencyFigures.Of([.. Samples.Where(s => s.AtSeconds < 1).Select(s => s.ReplayedMs)]);
    }
}
