using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>
/// Commits per second beside a stock PostgreSQL with the same number of durable copies: streaming standbys, of which as many must have
/// flushed as make Redoubt's write quorum together with the primary. The sides take turns, and all but one are suspended, with their
/// background work. Beside each row: what a transaction costs each role, and what bounds the row.
/// </summary>
internal sealed class CommitBench(BenchOptions options, int rounds, DiskProbe disk, CancellationToken cancellation)
{
    /// <summary>The values of <c>--part</c>, in the order in which they run: after a checkpoint stock is no longer steady.</summary>
    public const string Steady = "steady", Inserts = "inserts", Checkpoint = "checkpoint";

    /// <summary>Of pgbench's tables, in percent: an update finds room on its page.</summary>
    public const int FillFactor = 90;

    private const int UsualClients = 16;
    private const int ClientsAtRate = 32;
    private const string Table = "CREATE TABLE inserts (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, at timestamptz, body text)";
    private const string Insert = "INSERT INTO inserts (at, body) VALUES (now(), repeat('x', 100));\n";

    private readonly BenchReport _report = new("commit");

    /// <summary>Redoubt, stock, and perhaps stock with three servers.</summary>
    private readonly List<IBenchSide> _sides = [];

    private int TurnSeconds => Math.Max(1, options.Seconds / rounds);

    /// <param name="options">Its seconds are shared among the rounds.</param>
    /// <param name="rounds">Turns of each side for each row.</param>
    /// <param name="parts">What to measure.</param>
    /// <param name="rate">Inserts a second at which their latency is measured.</param>
    /// <param name="cancellation">Gives up.</param>
    public static Task<BenchReport> RunAsync(BenchOptions options, int rounds, string[] parts, int rate, CancellationToken cancellation)
    {
        options.Say("measuring fdatasync latency");
        options = options with { Settings = SettingsOf(options) };
        return new CommitBench(options, rounds, DiskProbe.Measure(options.Copies), cancellation).RunAsync(parts, rate);
    }

    /// <summary>Settings with which the default scale fits in shared buffers.</summary>
    public static IReadOnlyDictionary<string, string> SettingsOf(BenchOptions options) => options.With("shared_buffers", "512MB").Settings;

    private static string NameOf(int clients) => clients == 1 ? "1 client" : $"{clients} clients";

    private async Task<BenchReport> RunAsync(string[] parts, int rate)
    {
        var three = options with { Copies = 3 };
        await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
        await using var stock = await StockCluster.StartAsync(options, cancellation);
        await using var small = options.Copies > 3 && parts.Contains(Steady) ? await StockCluster.StartAsync(three, cancellation) : null;

        // The standbys come before the data: copying a primary takes a checkpoint, and the load has to be the first change after it.
        await stock.AddStandbysAsync(cancellation);
        await (small?.AddStandbysAsync(cancellation) ?? Task.CompletedTask);
        _sides.AddRange(new IBenchSide?[] { redoubt, stock, small }.OfType<IBenchSide>());
        options.Say($"loading scale {options.Scale} into each side, and warming up");
        foreach (var side in _sides)
        {
            await new PgBench(side.ConnectionString).InitializeAsync(options.Scale, cancellation, FillFactor);
            await BenchSql.ExecuteAsync(side.ConnectionString, Table, cancellation);
            await side.CatchUpAsync(cancellation);
            await new PgBench(side.ConnectionString).TransactionsAsync(UsualClients, TurnSeconds, cancellation);
            CommitTurn.FlushDisks();
            side.Disks.Limit(await side.ProcessesAsync());
        }

        await (parts.Contains(Steady) ? SteadyAsync(three.Peer) : Task.CompletedTask);
        await (parts.Contains(Inserts) ? InsertsAsync(rate) : Task.CompletedTask);
        await (parts.Contains(Checkpoint) ? AfterCheckpointAsync() : Task.CompletedTask);

        var (agent, storage) = await redoubt.MemoryAsync("VmRSS");
        _report.Add("resident memory of the agent", "MiB", agent);
        _report.Add("resident memory of a storage process", "MiB", storage);
        _report.Add($"fdatasync of 4 KiB, {options.Copies} at once", "us", disk.TogetherUs);
        _report.Notes.Add($"Each figure is the median of its turns ({rounds} of {TurnSeconds} s), with the lowest and the highest in "
            + "brackets. The breakdown is of all turns together.");
        _report.Notes.Add("CPU time is from /proc/PID/stat and schedstat, including exited children. "
            + "Context switches are voluntary and involuntary.");
        return _report;
    }

    private async Task SteadyAsync(string threeServers)
    {
        string? obstacle = await SystemCalls.ObstacleAsync(cancellation);
        int againstThree = options.Clients.Contains(UsualClients) ? UsualClients : options.Clients[^1];
        foreach (int clients in options.Clients)
        {
            var turns = await TakeTurnsAsync(
                clients == againstThree ? _sides.Count : 2,
                (side, round) => CommitTurn.RunAsync(
                    side, clients, TurnSeconds, obstacle is null && round == 0 && _sides.IndexOf(side) < 2, cancellation));
            string name = NameOf(clients);
            var (ours, theirs) = AddRow(name, turns[0], turns[1], options.Peer, label: $"{name}, steady");
            CommitParts.Add(_report, name, ours, theirs);
            _report.Notes.Add(CommitVerdict.Of($"{name}, Redoubt", clients, ours, disk));
            _report.Notes.Add(CommitVerdict.Of($"{name}, stock", clients, theirs, disk));
            if (turns.Length > 2)
            {
                AddRow($"{name}, against three servers", turns[0], turns[2], threeServers);
            }
        }

        if (obstacle is not null)
        {
            _report.Notes.Add($"System calls were not counted: {obstacle}. Compare context switches instead.");
        }
    }

    private async Task InsertsAsync(int rate)
    {
        foreach (int clients in options.Clients)
        {
            var turns = await TakeTurnsAsync(2, (side, _) => CommitTurn.RunAsync(side, clients, TurnSeconds, false, cancellation, Insert));
            AddRow($"single-row inserts, {NameOf(clients)}", turns[0], turns[1], options.Peer);
        }

        var paced = await TakeTurnsAsync(2, async (side, _) =>
        {
            await CommitTurn.PrepareAsync(side, cancellation);
            return await new PgBench(side.ConnectionString).LatenciesAsync(Insert, ClientsAtRate, TurnSeconds, rate, cancellation);
        });
        string name = $"single-row inserts at {rate}/s";
        _report.Add($"{name}, p50", "ms", paced[0].Zip(paced[1], (our, their) => (our.MedianMs, their.MedianMs)), options.Peer);
        _report.Add($"{name}, p99", "ms", paced[0].Zip(paced[1], (our, their) => (our.P99Ms, their.P99Ms)), options.Peer);
        _report.Add($"{name}, rate reached", "tps", paced[0].Zip(paced[1], (our, their) => (Rate(our), Rate(their))), options.Peer);

        double Rate(LatencyFigures turn) => (double)turn.Count / TurnSeconds;
    }

    private async Task AfterCheckpointAsync()
    {
        foreach (int clients in options.Clients)
        {
            var turns = await TakeTurnsAsync(2, async (side, _) =>
            {
                await side.SettleAsync(cancellation);
                return await CommitTurn.RunAsync(side, clients, TurnSeconds, false, cancellation);
            });
            string name = $"{NameOf(clients)}, after a checkpoint";
            var (ours, theirs) = AddRow(name, turns[0], turns[1], options.Peer);
            CommitParts.AddLog(_report, name, ours, theirs);
        }
    }

    /// <returns>Each side's turns added up.</returns>
    private (TurnFigures Ours, TurnFigures Theirs) AddRow(
        string name, List<TurnFigures> ours, List<TurnFigures> theirs, string peer, string? label = null)
    {
        _report.Add(name, "tps", ours.Zip(theirs, (our, their) => (our.Tps, their.Tps)), peer, label);
        options.Say($"{label ?? name}: {_report.Rows[^1].Redoubt:N0} and {_report.Rows[^1].Peer:N0} tps, {_report.Rows[^1].Ratio:0.00}x");
        return (ours.Aggregate((a, b) => a + b), theirs.Aggregate((a, b) => a + b));
    }

    private Task<List<T>[]> TakeTurnsAsync<T>(int sides, Func<IBenchSide, int, Task<T>> turn) =>
        Turns.TakeAsync(_sides, sides, rounds, turn);
}
