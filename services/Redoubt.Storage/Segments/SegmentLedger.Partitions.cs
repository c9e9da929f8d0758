using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Segments;

/// <content>The partitions that this copy should hold, and those that it does (docs/decisions/0175).</content>
internal sealed partial class SegmentLedger
{
    /// <summary>Looks at the page store without a lock; null: the ledger has none.</summary>
    public Func<OpenPages?>? PeekPages { get; set; }

    /// <summary>The configuration or the page store has changed.</summary>
    public WakeUp PartitionsWanted { get; }

    /// <summary>Held by whoever fills the folder <c>rebuild</c>.</summary>
    public SemaphoreSlim RebuildFolder { get; } = new(1);

    /// <summary>Why this copy does not have the partitions that it should yet, for people; null: nothing is in the way.</summary>
    public string? PartitionProblem { get; set; }

    /// <summary>True while it copies a store for the versions of pins that it lacks.</summary>
    public bool IsRegainingPins { get; set; }

    /// <summary>Of a root: says why its branches cannot give up a shard yet, or null.</summary>
    public Func<Partitions, CancellationToken, Task<string?>>? AskBranches { get; set; }

    /// <summary>What the configuration says that this copy should hold.</summary>
    public Partitions Assigned => _configuration.AssignedTo(_context.Options.Index);

    /// <summary>What it holds. A store that is not open yet promises nothing.</summary>
    public OpenPages Pages =>
        PeekPages?.Invoke() ?? new OpenPages(_configuration.IsDivided() ? Partitions.None : Partitions.All, 0, HasLeftovers: false);

    /// <summary>True while pages that are assigned to it have to be copied.</summary>
    public bool LacksPartitions => !Pages.Held.Covers(Assigned);

    /// <summary>True while pages have to be copied, given up or deleted.</summary>
    public bool HasPartitionWork => Pages is var pages && (pages.Held != Assigned || pages.HasLeftovers);

    /// <summary>For the status; null: the volume cannot be divided.</summary>
    public ShardsReport? ReportShards() => _context.Options.Shape is not { Copies: PageLayouts.Copies, Groups: 1 } ? null : Locked(() =>
    {
        var pages = Pages;
        bool isIntact = (OutOfService ?? _logFailure ?? _applyFailure ?? _repairing) is null && Joined && !_core.LacksLog;
        var copies = Enumerable.Range(0, _context.Options.Shape.Copies);
        return new ShardsReport(
            Assigned.ShardNumbers(), pages.Held.ShardNumbers(),
            [.. Partitions.Shards.Select(shard => copies.Where(copy => _configuration.AssignedTo(copy).Covers(shard)).ToArray())])
        {
            IsIntact = isIntact,
            IsCopying = isIntact && !pages.Held.Covers(Assigned) && !_isUnchecked && _heardOfOthers && !IsBehindForLong(),
            HasLeftovers = pages.HasLeftovers,
            Problem = pages.Held == Assigned ? null : PartitionProblem,
        };
    });

    /// <summary>Does something brief while the generation and this copy's assignment cannot change, and nobody is told of others.</summary>
    public void WithAssignment(Action<ulong, Partitions> action)
    {
        var root = _context.Seat?.Root ?? this;
        using var change = root._changes.EnterScope();
        action(root.Generation, root.Assigned);
    }

    /// <summary>The store in the folder <c>rebuild</c> counts in place of one that has fewer partitions. The log stays as it is.</summary>
    /// <param name="generation">Of the store that it replaces.</param>
    /// <param name="at">What it has applied.</param>
    /// <param name="oldest">Below it, the pages that have come have only the versions of pins.</param>
    /// <param name="keeps">Whether it has the versions of such a pin.</param>
    /// <returns>False: another store counts, the log behind it has gone, or a read that it could not serve is under way.</returns>
    public bool TryTakeWidened(int generation, ulong at, ulong oldest, Predicate<SnapshotPin> keeps)
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            oldest = Math.Max(oldest, _file.Horizon);
            var pins = _file.Pins.ConvertAll(p => p with { IsHeld = p.IsInForce() && (p.At >= oldest || keeps(p)) });

            // A store that brings no missing partition must cost no pin, also none that was taken while it was copied.
            bool losesPin = !LacksPartitions && _file.Pins.Zip(pins).Any(p => p.First.IsHeld && !p.Second.IsHeld && p.First.HoldsData());
            if (generation != _file.StoreGeneration || at < _file.BaseEnd || losesPin
                || _pins.InProgress.Any(read => read < oldest && !pins.Exists(p => p.At == read && p.IsHeld)))
            {
                return false;
            }

            SwitchStore(at, _file with { Horizon = oldest, Pins = pins });
        }

        _kick();
        return true;
    }
}
