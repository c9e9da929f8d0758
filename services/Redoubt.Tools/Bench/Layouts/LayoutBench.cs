using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Protocol.Configurations;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Layouts;

/// <summary>
/// <c>bench layout</c>: compares three copies of each page with six full copies, with the same build, settings and TLS. The sides take
/// turns. A turn ends only when the side's compactions have ended, so that its work does not fall into another side's turn.
/// </summary>
internal sealed class LayoutBench(BenchRun run) : Measurement(run)
{
    private const string Load = "load", Rebuild = "rebuild", Update = "update", Commit = "commit", Capacity = "capacity";
    private const string Peer = "six full copies";
    private const int Clients = 16;
    private const double MiB = 1 << 20;

    private static readonly NumberOption Size = NumberOption.MiB("--mb", "MiB that each turn loads.", 256, Load, Rebuild, Update);

    private static readonly NumberOption DiskSize =
        new("--disk-mb", "MiB of each disk that is filled.", 1024, NumberOption.MostMiB, Least: 400, Parts: [Capacity]);

    private static readonly NumberOption Rounds = new(
        "--rounds", "Number of turns of each side for each row. Those of the part commit share --seconds.", 3, Most: 100,
        Parts: [Load, Rebuild, Update, Commit]);

    private static readonly NumbersOption Shards =
        new("--page-shards", "Numbers of shards to measure with three page copies: 2, 1 or 1,2.", [2], Most: 2);

    private static readonly ChoiceOption Part = ChoiceOption.SomeParts(
        [Load, Rebuild, Update, Commit, Capacity],
        "load: COPY and the page bytes after it; rebuild: a wiped copy; update: a bulk UPDATE; "
            + "commit: pgbench with 16 clients; capacity: the data that fits on equal disks, which needs root.");

    private readonly List<BenchCluster> _sides = [];

    public static Benchmark Declaration => new("layout", run => new LayoutBench(run).RunAsync())
    {
        Summary = "Measure disk space, capacity, commits, loads and a rebuild with three copies of each page, against six.",
        Example = "--part load --page-shards 1,2",
        Options = [Size, DiskSize, NumberOption.Seconds(12, Commit), NumberOption.Scale(20, Commit), Rounds, Shards, Part],
        HasOwnLayouts = true,
    };

    /// <summary>The options of each side. The first is the baseline, with six full copies.</summary>
    private BenchOptions[] Layouts =>
        [Options, .. Value(Shards).Distinct().Select(shards => Options with { PageCopies = PageLayouts.Holders, PageShards = shards })];

    /// <exception cref="CliException">A part that was asked for by name cannot run here.</exception>
    public async Task RunAsync()
    {
        string? obstacle = Has(Capacity) ? await MemoryDisks.ObstacleAsync(Options.Copies, Value(DiskSize)) : null;
        if (obstacle is not null && Run.Parts.Length < Part.Choices.Length)
        {
            throw new CliException($"The part {Capacity} cannot run: {obstacle}.");
        }

        var buffered = Options.With("shared_buffers", CommitBench.SharedBuffers);
        if (Has(Load, Rebuild, Update))
        {
            await OnNewClustersAsync(Options.Settings, BulkAsync);
        }

        if (Has(Commit))
        {
            await OnNewClustersAsync(buffered.Settings, CommitsAsync);
        }

        if (Has(Capacity) && obstacle is null)
        {
            await CapacityAsync();
        }

        if (Value(Rounds) > 1 && Run.Parts is not [Capacity])
        {
            Report.Notes.Add($"Times and rates are the medians of {Value(Rounds)} turns, with the lowest and the highest in brackets.");
        }

        if (obstacle is not null)
        {
            Report.Notes.Add($"The part {Capacity} was skipped: {obstacle}.");
        }
    }

    private static string NameOf(BenchOptions layout) => layout switch
    {
        { PageCopies: null } => Peer,
        { PageShards: > 1 } => "two shards",
        _ => "one shard",
    };

    private async Task OnNewClustersAsync(IReadOnlyDictionary<string, string> settings, Func<Task> measure)
    {
        try
        {
            foreach (var (index, layout) in Layouts.Index())
            {
                Say($"starting a cluster with {NameOf(layout)}");
                _sides.Add(await StartRedoubtAsync(layout with { Settings = settings }, suffix: $"-{index}"));
            }

            await measure();
        }
        finally
        {
            foreach (var side in _sides)
            {
                await side.DisposeAsync();
            }

            _sides.Clear();
        }
    }

    private async Task BulkAsync()
    {
        int mib = Value(Size);
        var copies = await TakeTurnsAsync(async (side, round) =>
        {
            await ExecuteAsync(side, CopyRows.Table);
            var step = await WriteAsync(side, () => CopyRows.SendAsync(side.ConnectionString, (long)mib << 20, Cancellation));
            await ExecuteAsync(side, $"ALTER TABLE load RENAME TO load_{round}");
            return step;
        });
        AddWrites("COPY", "MB/s", copies, seconds => mib * MiB / 1e6 / seconds);
        if (Has(Load, Rebuild))
        {
            Say("waiting for the page stores to flush, for up to a minute");
            await Task.WhenAll(_sides.Select(side => side.Copies.FlushedAsync(Cancellation)));
            await Task.WhenAll(_sides.Select(side => side.Copies.QuietAsync(Cancellation)));
            List<long[]>[] sizes = [.. _sides.Select(side => new List<long[]> { side.Copies.PageBytes() })];
            Add("page bytes on all disks", "MiB", sizes, bytes => bytes.Sum() / MiB,
                ("largest page store", "MiB", bytes => bytes.Max() / MiB));
        }

        if (Has(Rebuild))
        {
            var rebuilds = await TakeTurnsAsync((side, _) => RebuildAsync(side));
            Add("rebuild of a wiped copy", "s", rebuilds, r => r.Seconds,
                ("time until its process answers", "s", r => r.StartSeconds), ("largest page store", "MiB", r => r.Bytes / MiB));
        }

        if (Has(Update))
        {
            var updates = await TakeTurnsAsync((side, round) => WriteAsync(
                side, () => ExecuteAsync(side, CopyRows.Update($"load_{round}"))));
            AddWrites("bulk UPDATE", "s", updates, seconds => seconds);
        }

        Report.Notes.Add($"Each turn loads or updates a table of {mib} MiB. Its time ends when every copy has applied its WAL.");
    }

    private async Task<Write> WriteAsync(BenchCluster side, Func<Task> work)
    {
        await side.SettleAsync(Cancellation);
        var processes = await side.ProcessesAsync();
        var before = UsageSnapshot.Take(processes);
        var clock = Stopwatch.StartNew();
        await work();
        double committed = clock.Elapsed.TotalSeconds;
        await side.CatchUpAsync(Cancellation);
        double applied = clock.Elapsed.TotalSeconds;
        await side.Copies.QuietAsync(Cancellation);
        var used = UsageSnapshot.Between(before, UsageSnapshot.Take(processes));
        return new Write(committed, applied, RoleParts.Sum(used, role => role.CpuSeconds, Roles.Storage) ?? 0);
    }

    /// <summary>Wipes the last copy that holds pages, and waits until it holds them again, has applied all WAL and votes.</summary>
    private async Task<Rebuilt> RebuildAsync(BenchCluster side)
    {
        await side.SettleAsync(Cancellation);
        var before = await side.Copies.UntilAsync("answer", _ => true, Cancellation);
        int copy = Array.FindLastIndex(before, state => state.Pages() != Protocol.Partitions.None);
        var old = before[copy];

        // The time to delete the old files is not measured: WipeAsync returns when the new process starts.
        await side.WipeAsync($"storage-{copy}");
        var clock = Stopwatch.StartNew();
        double? started = null;
        await side.Copies.UntilAsync("rebuild a wiped copy", states =>
        {
            var state = states[copy];
            started ??= clock.Elapsed.TotalSeconds;
            return state is { State: SegmentStates.Complete, Joined: true, Hydrating: false }
                && state.Disk != old.Disk && state.Applied >= old.Applied && state.Pages() == old.Pages();
        }, Cancellation);
        double seconds = clock.Elapsed.TotalSeconds;
        await side.Copies.QuietAsync(Cancellation);
        return new Rebuilt(seconds, started!.Value, side.Copies.PageBytes().Max());
    }

    private async Task CommitsAsync()
    {
        int seconds = Math.Max(1, Options.Seconds / Value(Rounds));
        Say($"loading scale {Options.Scale} into each side, and warming up");
        foreach (var side in _sides)
        {
            await new PgBench(side.ConnectionString).InitializeAsync(Options.Scale, Cancellation, CommitBench.FillFactor);
            await side.CatchUpAsync(Cancellation);
            await new PgBench(side.ConnectionString).TransactionsAsync(Clients, seconds, Cancellation);
        }

        var turns = await TakeTurnsAsync((side, _) => CommitTurn.RunAsync(side, Clients, seconds, false, Cancellation));
        Add($"steady commits, {Clients} clients", "tps", turns, turn => turn.Tps, ("CPU time of storage per transaction", "us",
            turn => (RoleParts.Sum(turn.Roles, role => role.CpuSeconds, Roles.Storage) ?? 0) * 1e6 / turn.Transactions));
    }

    private async Task CapacityAsync()
    {
        var fillings = new List<DiskFilling>[Layouts.Length];
        foreach (var (index, layout) in Layouts.Index())
        {
            Say($"filling {Options.Copies} disks of {Value(DiskSize)} MiB with {NameOf(layout)}");
            fillings[index] = [await DiskFilling.MeasureAsync(layout, Value(DiskSize), Cancellation)];
        }

        Add("data before SQLSTATE 53100", "MiB", fillings, f => f.DataMiB,
            ("largest page store", "MiB", f => f.PageMiB), ("free space on the fullest disk", "MiB", f => f.FreeMiB));
        Report.Notes.Add($"The disks that were filled are file systems in memory of {Value(DiskSize)} MiB each.");
    }

    private Task<List<T>[]> TakeTurnsAsync<T>(Func<BenchCluster, int, Task<T>> turn) =>
        Turns.TakeAloneAsync(_sides, Value(Rounds), async (side, round) =>
        {
            // The side was suspended during the other turns, and must reconnect before it is measured.
            await UntilDoneAsync(side, "CHECKPOINT", TimeSpan.FromMinutes(1));
            return await turn(side, round);
        });

    private void AddWrites(string what, string unit, List<Write>[] turns, Func<double, double> ofSeconds) => Add(
        what, unit, turns, write => ofSeconds(write.AppliedSeconds),
        ("time until the commit", "s", write => write.CommitSeconds), ("CPU time of storage", "s", write => write.StorageCpuSeconds));

    /// <summary>Adds a row for each side but the baseline, with its parts.</summary>
    private void Add<T>(
        string what, string unit, List<T>[] turns, Func<T, double> figure,
        params (string Name, string Unit, Func<T, double> Figure)[] parts)
    {
        foreach (var (layout, ours) in Layouts.Zip(turns).Skip(1))
        {
            string name = $"{what}, {NameOf(layout)}";
            Report.Add(name, unit, ours.Zip(turns[0], (our, their) => (figure(our), figure(their))), Peer);
            var row = Report.Rows[^1];
            Say($"{name}: {row.Redoubt:N1} against {row.Peer:N1} {unit}, {row.Ratio:0.00}x");
            foreach (var part in parts)
            {
                Report.AddPart(name, part.Name, part.Unit, Median(ours.Select(part.Figure)), Median(turns[0].Select(part.Figure)));
            }
        }
    }

    /// <summary>The cost of one bulk statement. The CPU time includes the compactions after it.</summary>
    private sealed record Write(double CommitSeconds, double AppliedSeconds, double StorageCpuSeconds);

    private sealed record Rebuilt(double Seconds, double StartSeconds, long Bytes);
}
