using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Protocol.Configurations;
using Redoubt.Tools.Bench.Usage;
using static Redoubt.Tools.Bench.Layouts.LayoutBenchOptions;

namespace Redoubt.Tools.Bench.Layouts;

/// <summary>
/// Three copies of each page against six full copies, with the same build, settings and TLS. The sides take turns, and a turn ends when
/// the side's compactions have, so that no side leaves work to another's turn.
/// </summary>
internal sealed class LayoutBench(BenchOptions options, LayoutBenchOptions own, CancellationToken cancellation)
{
    private const string Peer = "six full copies";
    private const int Clients = 16;
    private const double MiB = 1 << 20;

    private readonly BenchReport _report = new("layout");

    /// <summary>The baseline first.</summary>
    private readonly BenchOptions[] _layouts =
        [options, .. own.Shards.Select(shards => options with { PageCopies = PageLayouts.Holders, PageShards = shards })];

    private readonly List<BenchCluster> _sides = [];

    /// <exception cref="CliException">A part that was asked for by name cannot run here.</exception>
    public async Task<BenchReport> RunAsync()
    {
        string? obstacle = own.Has(Capacity) ? await MemoryDisks.ObstacleAsync(options.Copies, own.DiskMiB) : null;
        if (obstacle is not null && own.Parts.Length < AllParts.Length)
        {
            throw new CliException($"The part {Capacity} cannot run: {obstacle}.");
        }

        await (own.Has(LayoutBenchOptions.Load, Rebuild, Update) ? OnNewClustersAsync(options.Settings, BulkAsync) : Task.CompletedTask);
        await (own.Has(Commit) ? OnNewClustersAsync(CommitBench.SettingsOf(options), CommitsAsync) : Task.CompletedTask);
        await (own.Has(Capacity) && obstacle is null ? CapacityAsync() : Task.CompletedTask);
        if (own.Rounds > 1 && own.Parts is not [Capacity])
        {
            _report.Notes.Add($"Times and rates are the medians of {own.Rounds} turns, with the lowest and the highest in brackets.");
        }

        if (obstacle is not null)
        {
            _report.Notes.Add($"The part {Capacity} was skipped: {obstacle}.");
        }

        return _report;
    }

    private static string NameOf(BenchOptions layout) =>
        layout.PageCopies is null ? Peer : layout.PageShards > 1 ? "two shards" : "one shard";

    private async Task OnNewClustersAsync(IReadOnlyDictionary<string, string> settings, Func<Task> measure)
    {
        try
        {
            foreach (var (index, layout) in _layouts.Index())
            {
                options.Say($"starting a cluster with {NameOf(layout)}");
                _sides.Add(await BenchCluster.StartAsync(layout with { Settings = settings }, cancellation, suffix: $"-{index}"));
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
        int mib = options.MiB[0];
        var copies = await TakeTurnsAsync(async (side, round) =>
        {
            await BenchSql.ExecuteAsync(side.ConnectionString, CopyRows.Table, cancellation);
            var step = await WriteAsync(side, () => CopyRows.SendAsync(side.ConnectionString, (long)mib << 20, cancellation));
            await BenchSql.ExecuteAsync(side.ConnectionString, $"ALTER TABLE load RENAME TO load_{round}", cancellation);
            return step;
        });
        AddWrites("COPY", "MB/s", copies, seconds => mib * MiB / 1e6 / seconds);
        if (own.Has(LayoutBenchOptions.Load, Rebuild))
        {
            options.Say("waiting for the page stores to flush, for up to a minute");
            await Task.WhenAll(_sides.Select(side => side.Copies.FlushedAsync(cancellation)));
            await Task.WhenAll(_sides.Select(side => side.Copies.QuietAsync(cancellation)));
            List<long[]>[] sizes = [.. _sides.Select(side => new List<long[]> { side.Copies.PageBytes() })];
            Add("page bytes on all disks", "MiB", sizes, bytes => bytes.Sum() / MiB,
                ("largest page store", "MiB", bytes => bytes.Max() / MiB));
        }

        if (own.Has(Rebuild))
        {
            var rebuilds = await TakeTurnsAsync((side, _) => RebuildAsync(side));
            Add("rebuild of a wiped copy", "s", rebuilds, r => r.Seconds,
                ("time until its process answers", "s", r => r.StartSeconds), ("largest page store", "MiB", r => r.Bytes / MiB));
        }

        if (own.Has(Update))
        {
            var updates = await TakeTurnsAsync((side, round) => WriteAsync(
                side, () => BenchSql.ExecuteAsync(side.ConnectionString, CopyRows.Update($"load_{round}"), cancellation)));
            AddWrites("bulk UPDATE", "s", updates, seconds => seconds);
        }

        _report.Notes.Add($"Each turn loads or updates a table of {mib} MiB. Its time ends when every copy has applied its WAL.");
    }

    private async Task<Write> WriteAsync(BenchCluster side, Func<Task> work)
    {
        await side.SettleAsync(cancellation);
        var processes = await side.ProcessesAsync();
        var before = UsageSnapshot.Take(processes, new HashSet<int>());
        var clock = Stopwatch.StartNew();
        await work();
        double committed = clock.Elapsed.TotalSeconds;
        await side.CatchUpAsync(cancellation);
        double applied = clock.Elapsed.TotalSeconds;
        await side.Copies.QuietAsync(cancellation);
        var used = UsageSnapshot.Between(before, UsageSnapshot.Take(processes, new HashSet<int>()));
        return new Write(committed, applied, RoleParts.Sum(used, role => role.CpuSeconds, Roles.Storage) ?? 0);
    }

    /// <summary>Wipes the last copy that holds pages, and waits until it holds them again, has applied all WAL and votes.</summary>
    private async Task<Rebuilt> RebuildAsync(BenchCluster side)
    {
        await side.SettleAsync(cancellation);
        var before = await side.Copies.UntilAsync("answer", _ => true, cancellation);
        int copy = Array.FindLastIndex(before, state => state.Pages() != Protocol.Partitions.None);
        var old = before[copy];

        // Deleting the old files is the drill's work: it returns as the new process starts.
        await side.WipeAsync($"storage-{copy}");
        var clock = Stopwatch.StartNew();
        double? started = null;
        await side.Copies.UntilAsync("rebuild a wiped copy", states =>
        {
            var state = states[copy];
            started ??= clock.Elapsed.TotalSeconds;
            return state is { State: SegmentStates.Complete, Joined: true, Hydrating: false }
                && state.Disk != old.Disk && state.Applied >= old.Applied && state.Pages() == old.Pages();
        }, cancellation);
        double seconds = clock.Elapsed.TotalSeconds;
        await side.Copies.QuietAsync(cancellation);
        return new Rebuilt(seconds, started!.Value, side.Copies.PageBytes().Max());
    }

    private async Task CommitsAsync()
    {
        int seconds = Math.Max(1, options.Seconds / own.Rounds);
        options.Say($"loading scale {options.Scale} into each side, and warming up");
        foreach (var side in _sides)
        {
            await new PgBench(side.ConnectionString).InitializeAsync(options.Scale, cancellation, CommitBench.FillFactor);
            await side.CatchUpAsync(cancellation);
            await new PgBench(side.ConnectionString).TransactionsAsync(Clients, seconds, cancellation);
        }

        var turns = await TakeTurnsAsync((side, _) => CommitTurn.RunAsync(side, Clients, seconds, false, cancellation));
        Add($"steady commits, {Clients} clients", "tps", turns, turn => turn.Tps, ("CPU time of storage per transaction", "us",
            turn => (RoleParts.Sum(turn.Roles, role => role.CpuSeconds, Roles.Storage) ?? 0) * 1e6 / turn.Transactions));
    }

    private async Task CapacityAsync()
    {
        var fillings = new List<DiskFilling>[_layouts.Length];
        foreach (var (index, layout) in _layouts.Index())
        {
            options.Say($"filling {options.Copies} disks of {own.DiskMiB} MiB with {NameOf(layout)}");
            fillings[index] = [await DiskFilling.MeasureAsync(layout, own.DiskMiB, cancellation)];
        }

        Add("data before SQLSTATE 53100", "MiB", fillings, f => f.DataMiB,
            ("largest page store", "MiB", f => f.PageMiB), ("free space on the fullest disk", "MiB", f => f.FreeMiB));
        _report.Notes.Add($"The disks that were filled are file systems in memory of {own.DiskMiB} MiB each.");
    }

    private Task<List<T>[]> TakeTurnsAsync<T>(Func<BenchCluster, int, Task<T>> turn) =>
        Turns.TakeAsync(_sides, _sides.Count, own.Rounds, async (side, round) =>
        {
            // A side that stood still has to reconnect first.
            await BenchSql.UntilDoneAsync(side.ConnectionString, "CHECKPOINT", TimeSpan.FromMinutes(1), cancellation);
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
        foreach (var (layout, ours) in _layouts.Zip(turns).Skip(1))
        {
            string name = $"{what}, {NameOf(layout)}";
            _report.Add(name, unit, ours.Zip(turns[0], (our, their) => (figure(our), figure(their))), Peer);
            var row = _report.Rows[^1];
            options.Say($"{name}: {row.Redoubt:N1} against {row.Peer:N1} {unit}, {row.Ratio:0.00}x");
            foreach (var part in parts)
            {
                double? Median(List<T> side) => BenchReport.Median(side.Select(turn => (double?)part.Figure(turn)));
                _report.AddPart(name, part.Name, part.Unit, Median(ours), Median(turns[0]));
            }
        }
    }

    /// <summary>A bulk statement. The CPU time includes the compactions after it.</summary>
    private sealed record Write(double CommitSeconds, double AppliedSeconds, double StorageCpuSeconds);

    private sealed record Rebuilt(double Seconds, double StartSeconds, long Bytes);
}
