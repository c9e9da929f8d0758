using Redoubt.Tools.Bench.Costs;
using Redoubt.Tools.Bench.Disks;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>
/// Commits per second beside a stock PostgreSQL with the same number of durable copies: streaming standbys, of which as many must have
/// flushed as make Redoubt's write quorum together with the primary. The sides take turns, and all but one are suspended, with their
/// background work. Beside each row: what a transaction costs each role, and what bounds the row.
/// </summary>
internal sealed class CommitBench(BenchRun run) : Measurement(run.With("shared_buffers", SharedBuffers))
{
    /// <summary>Of pgbench's tables, in percent: an update finds room on its page.</summary>
    public const int FillFactor = 90;

    /// <summary>The default scale fits in so much.</summary>
    public const string SharedBuffers = "512MB";

    private const string Steady = "steady", Inserts = "inserts", Checkpoint = "checkpoint";
    private const int UsualClients = 16;
    private const int ClientsAtRate = 32;
    private const string Table = "CREATE TABLE inserts (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, at timestamptz, body text)";
    private const string Insert = "INSERT INTO inserts (at, body) VALUES (now(), repeat('x', 100));\n";

    private static readonly NumberOption Seconds = NumberOption.Seconds(12);
    private static readonly NumberOption Scale = NumberOption.Scale(20);
    private static readonly NumbersOption Clients = NumbersOption.Clients(1, 4, 16, 64);
    private static readonly NumberOption Rate = new("--rate", "Inserts per second in the latency rows.", 500, Most: 100_000);
    private static readonly NumberOption Size = new("--mb", "Data size in MB, in the part sustained.", 1000, DiskOptions.MostMb);

    private static readonly NumberOption Rounds =
        NumberOption.Rounds(3, "Number of turns of each side for each row. They share --seconds.");

    private static readonly ChoiceOption Part = ChoiceOption.SomeParts(
        [Steady, Inserts, Checkpoint, SustainedBench.Part],
        "steady: pgbench while stock writes no full-page images; "
            + "inserts: single-row inserts and their latency; checkpoint: pgbench right after a checkpoint; "
            + "sustained, which runs alone and is the default with limited disks: sysbench on more data than memory, "
            + $"against three stock servers (default: {SustainedBench.UsualClients} clients for {SustainedBench.UsualSeconds} s).");

    /// <summary>Redoubt, stock, and perhaps stock with three servers.</summary>
    private readonly List<IBenchSide> _sides = [];

    public static Benchmark Declaration => new(
        "commit", run => DiskOptions.WithinLimitsAsync(run, limited => new CommitBench(limited).RunAsync()))
    {
        Summary = "Measure commit throughput, latency and CPU time, against a stock primary with as many durable copies.",
        Example = "--zone-delay 1ms",
        Options = [Seconds, Scale, Clients, Rate, Size, Part, Rounds, .. DiskOptions.All],
        CopiesForZoneDelay = 3,
    };

    private int TurnSeconds => Math.Max(1, Options.Seconds / Value(Rounds));

    private int[] ClientCounts => [.. Value(Clients).Distinct()];

    public Task RunAsync()
    {
        string[] usual = Options.Disks is null ? [Steady, Inserts, Checkpoint] : [SustainedBench.Part];
        string[] parts = Run.IsGiven(Part) ? Run.Parts : usual;
        if (!parts.Contains(Inserts))
        {
            Run.WarnNoEffect("without --part inserts", Rate);
        }

        return parts.Contains(SustainedBench.Part) ? SustainAsync(parts) : CompareAsync(parts);
    }

    private static string NameOf(int clients) => clients == 1 ? "1 client" : $"{clients} clients";

    private Task SustainAsync(string[] parts)
    {
        // Traffic through the zones' relay would not be counted.
        if (parts.Length > 1 || Options.Zones is not null)
        {
            throw new CliException("The part sustained runs without other parts, and without --zone-delay.", CliException.WrongUsage);
        }

        Run.WarnNoEffect("in the part sustained", Scale, Rounds);
        int[] clients = Run.IsGiven(Clients) ? ClientCounts : [SustainedBench.UsualClients];
        var sustained = Run.IsGiven(Seconds) ? Run : Run with { Options = Options with { Seconds = SustainedBench.UsualSeconds } };
        return new SustainedBench(sustained, DiskOptions.MemoryOf(Run), clients, CreateWorkload).RunAsync();

        IWorkload CreateWorkload(string side) => new Sysbench(side, Sysbench.WriteOnly, Value(Size), Cancellation);
    }

    private async Task CompareAsync(string[] parts)
    {
        Run.WarnNoEffect("without --part sustained", Size, DiskOptions.Buffers);
        Say("measuring fdatasync latency");
        var disk = DiskProbe.Measure(Options.Copies);
        var three = Options with { Copies = 3 };
        await using var redoubt = await StartRedoubtAsync();
        await using var stock = await StartStockAsync();
        await using var small = Options.Copies > 3 && parts.Contains(Steady) ? await StartStockAsync(three) : null;

        // The standbys come before the data: copying a primary takes a checkpoint, and the load has to be the first change after it.
        await stock.AddStandbysAsync(Cancellation);
        await (small?.AddStandbysAsync(Cancellation) ?? Task.CompletedTask);
        _sides.AddRange(new IBenchSide?[] { redoubt, stock, small }.OfType<IBenchSide>());
        Say($"loading scale {Options.Scale} into each side, and warming up");
        foreach (var side in _sides)
        {
            await new PgBench(side.ConnectionString).InitializeAsync(Options.Scale, Cancellation, FillFactor);
            await ExecuteAsync(side, Table);
            await side.CatchUpAsync(Cancellation);
            await new PgBench(side.ConnectionString).TransactionsAsync(UsualClients, TurnSeconds, Cancellation);
            CommitTurn.FlushDisks();
            side.Disks.Limit(await side.ProcessesAsync());
        }

        // After a checkpoint, stock is no longer steady.
        await (parts.Contains(Steady) ? SteadyAsync(three.Peer, disk) : Task.CompletedTask);
        await (parts.Contains(Inserts) ? InsertsAsync(Value(Rate)) : Task.CompletedTask);
        await (parts.Contains(Checkpoint) ? AfterCheckpointAsync() : Task.CompletedTask);

        var (agent, storage) = await redoubt.MemoryAsync("VmRSS");
        Report.Add("resident memory of the agent", "MiB", agent);
        Report.Add("resident memory of a storage process", "MiB", storage);
        Report.Add($"fdatasync of 4 KiB, {Options.Copies} at once", "us", disk.TogetherUs);
        Report.Notes.Add($"Each figure is the median of its turns ({Value(Rounds)} of {TurnSeconds} s), with the lowest and the highest in "
            + "brackets. The breakdown is of all turns together.");
        Report.Notes.Add("CPU time is from /proc/PID/stat and schedstat, including exited children. "
            + "Context switches are voluntary and involuntary.");
    }

    private async Task SteadyAsync(string threeServers, DiskProbe disk)
    {
        string? obstacle = await SystemCalls.ObstacleAsync(Cancellation);
        int againstThree = ClientCounts.Contains(UsualClients) ? UsualClients : ClientCounts[^1];
        foreach (int clients in ClientCounts)
        {
            var turns = await TakeTurnsAsync(
                clients == againstThree ? _sides.Count : 2,
                (side, round) => CommitTurn.RunAsync(
                    side, clients, TurnSeconds, obstacle is null && round == 0 && _sides.IndexOf(side) < 2, Cancellation));
            string name = NameOf(clients);
            var (ours, theirs) = AddRow(name, turns[0], turns[1], Options.Peer, label: $"{name}, steady");
            CommitParts.Add(Report, name, ours, theirs);
            Report.Notes.Add(CommitVerdict.Of($"{name}, Redoubt", clients, ours, disk));
            Report.Notes.Add(CommitVerdict.Of($"{name}, stock", clients, theirs, disk));
            if (turns.Length > 2)
            {
                AddRow($"{name}, against three servers", turns[0], turns[2], threeServers);
            }
        }

        if (obstacle is not null)
        {
            Report.Notes.Add($"System calls were not counted: {obstacle}. Compare context switches instead.");
        }
    }

    private async Task InsertsAsync(int rate)
    {
        foreach (int clients in ClientCounts)
        {
            var turns = await TakeTurnsAsync(2, (side, _) => CommitTurn.RunAsync(side, clients, TurnSeconds, false, Cancellation, Insert));
            AddRow($"single-row inserts, {NameOf(clients)}", turns[0], turns[1], Options.Peer);
        }

        var paced = await TakeTurnsAsync(2, async (side, _) =>
        {
            await CommitTurn.PrepareAsync(side, Cancellation);
            var bench = new PgBench(side.ConnectionString);
            return (await bench.RunAtRateAsync(Insert, ClientsAtRate, TurnSeconds, rate, Cancellation)).Latencies;
        });
        string name = $"single-row inserts at {rate}/s";
        Report.Add($"{name}, p50", "ms", paced[0].Zip(paced[1], (our, their) => (our.MedianMs, their.MedianMs)), Options.Peer);
        Report.Add($"{name}, p99", "ms", paced[0].Zip(paced[1], (our, their) => (our.P99Ms, their.P99Ms)), Options.Peer);
        Report.Add($"{name}, rate reached", "tps", paced[0].Zip(paced[1], (our, their) => (Reached(our), Reached(their))), Options.Peer);

        double Reached(LatencyFigures turn) => (double)turn.Count / TurnSeconds;
    }

    private async Task AfterCheckpointAsync()
    {
        foreach (int clients in ClientCounts)
        {
            var turns = await TakeTurnsAsync(2, async (side, _) =>
            {
                await side.SettleAsync(Cancellation);
                return await CommitTurn.RunAsync(side, clients, TurnSeconds, false, Cancellation);
            });
            string name = $"{NameOf(clients)}, after a checkpoint";
            var (ours, theirs) = AddRow(name, turns[0], turns[1], Options.Peer);
            CommitParts.AddLog(Report, name, ours, theirs);
        }
    }

    /// <returns>Each side's turns added up.</returns>
    private (TurnFigures Ours, TurnFigures Theirs) AddRow(
        string name, List<TurnFigures> ours, List<TurnFigures> theirs, string peer, string? label = null)
    {
        Report.Add(name, "tps", ours.Zip(theirs, (our, their) => (our.Tps, their.Tps)), peer, label);
        Say($"{label ?? name}: {Report.Rows[^1].Redoubt:N0} and {Report.Rows[^1].Peer:N0} tps, {Report.Rows[^1].Ratio:0.00}x");
        return (ours.Aggregate((a, b) => a + b), theirs.Aggregate((a, b) => a + b));
    }

    private Task<List<T>[]> TakeTurnsAsync<T>(int sides, Func<IBenchSide, int, Task<T>> turn) =>
        Turns.TakeAloneAsync(_sides, Value(Rounds), turn, measured: sides);
}
