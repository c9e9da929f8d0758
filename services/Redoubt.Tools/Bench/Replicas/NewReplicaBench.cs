using Redoubt.Tools.Bench.Cold;

namespace Redoubt.Tools.Bench.Replicas;

/// <summary>The lag of a replica from its first answer on, when it holds no pages, beside a new stock standby that holds all.</summary>
internal static class NewReplicaBench
{
    /// <summary>The value of <c>--part</c>.</summary>
    public const string Part = "new";

    /// <summary>So large that nine in ten of 10,000 writes change a page that no earlier one changed.</summary>
    public const int UsualScale = 30;

    private const int Clients = 8;
    private const int LeadInSeconds = 2;
    private const string Peer = "a new stock streaming standby";

    /// <summary>Adds its rows to a report.</summary>
    public static async Task RunAsync(BenchReport report, BenchOptions options, int rate, CancellationToken cancellation)
    {
        var ((ours, pages), theirs) = await options.InTurnAsync(
            () => MeasureRedoubtAsync(options, rate, cancellation), () => MeasureStockAsync(options, rate, cancellation));
        string of = $"new replica at {rate} writes/s";
        report.Add($"replay lag of a {of}, p50", "ms", ours.Replayed.MedianMs, theirs.Replayed.MedianMs, Peer);
        report.Add($"replay lag of a {of}, p99", "ms", ours.Replayed.P99Ms, theirs.Replayed.P99Ms, Peer);
        report.Add("replay lag in its first second, p50", "ms", ours.FirstSecond.MedianMs, theirs.FirstSecond.MedianMs, Peer);
        report.Add("replay lag in its first second, p99", "ms", ours.FirstSecond.P99Ms, theirs.FirstSecond.P99Ms, Peer);
        report.Add("pages that it fetched per write", "pages", (pages.Fetched - pages.Warmed) / Math.Max(1, ours.Load.Transactions));
        report.AddPart(of, "write rate reached", "tps", ours.Load.Tps, theirs.Load.Tps, Peer);
        report.AddPart(of, "receive lag, p50", "ms", ours.Received.MedianMs, theirs.Received.MedianMs, Peer);
        report.AddPart(of, "receive lag, p99", "ms", ours.Received.P99Ms, theirs.Received.P99Ms, Peer);
        report.AddPart(of, "other pages, from self-warming", "pages", pages.Warmed, null);
        report.AddPart(of, "commits probed", "commits", ours.Samples.Count, theirs.Samples.Count, Peer);
        report.Notes.Add($"The new replica is measured at scale {options.Scale}; the writes begin when it first answers.");
    }

    private static async Task<(Turn Turn, PageCounters Pages)> MeasureRedoubtAsync(
        BenchOptions options, int rate, CancellationToken cancellation)
    {
        await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
        var accounts = new AccountsTable(redoubt, options.Say);
        await accounts.EnsureAsync((int)Math.Round(options.Scale * AccountsTable.HeapMiBOfScale), fillFactor: 100, cancellation);

        // With a replica that is not measured, so that the probe's own code has been compiled.
        // It must leave no list of pages for the next one.
        redoubt.SetSelfWarming(false);
        string replica = await redoubt.AddReplicaAsync();
        await WriteAsync(redoubt.ConnectionString, replica, options with { Seconds = LeadInSeconds }, rate, cancellation);
        await redoubt.RemoveReplicasAsync();
        redoubt.SetSelfWarming(true);

        options.Say($"a new replica at {rate} writes/s");
        replica = await redoubt.AddReplicaAsync();
        var before = await redoubt.ReplicaPagesAsync(cancellation);
        var turn = await WriteAsync(redoubt.ConnectionString, replica, options, rate, cancellation);
        return (turn, await redoubt.ReplicaPagesAsync(cancellation) - before);
    }

    private static async Task<Turn> MeasureStockAsync(BenchOptions options, int rate, CancellationToken cancellation)
    {
        options.Say($"a new stock standby at {rate} writes/s");
        await using var stock = await StockCluster.StartAsync(options.WithoutFullPages, cancellation);
        await new PgBench(stock.ConnectionString).InitializeAsync(options.Scale, cancellation);
        string standby = await stock.AddStandbyAsync(cancellation);

        // The copy restarted the primary. This fills its buffers, as Redoubt's are, and has the probe's code compiled.
        await BenchSql.ExecuteAsync(
            stock.ConnectionString, "SET enable_seqscan = off; SELECT sum(abalance) FROM pgbench_accounts WHERE aid > 0", cancellation);
        await LagProbe.RunAsync(stock.ConnectionString, standby, Task.CompletedTask, cancellation);
        return await WriteAsync(stock.ConnectionString, standby, options, rate, cancellation);
    }

    private static async Task<Turn> WriteAsync(
        string primary, string replica, BenchOptions options, int rate, CancellationToken cancellation)
    {
        var load = new PgBench(primary).WriteRowsAsync(Clients, options.Seconds, rate, options.Scale, cancellation);
        var samples = await LagProbe.RunAsync(primary, replica, load, cancellation);
        return new Turn(await load, samples);
    }

    private sealed record Turn(PgBench.Result Load, List<LagSample> Samples)
    {
        public LatencyFigures Received => LatencyFigures.Of([.. Samples.Select(s => s.ReceivedMs)]);

        public LatencyFigures Replayed => LatencyFigures.Of([.. Samples.Select(s => s.ReplayedMs)]);

        public LatencyFigures FirstSecond => LatencyFigures.Of([.. Samples.Where(s => s.AtSeconds < 1).Select(s => s.ReplayedMs)]);
    }
}
