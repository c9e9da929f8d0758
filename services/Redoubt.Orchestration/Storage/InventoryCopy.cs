using Redoubt.Control.Status;
using Redoubt.Wal;

namespace Redoubt.Orchestration.Storage;

/// <summary>One copy of a volume with its report: the input of an <see cref="Inventory"/>.</summary>
/// <param name="Zone">Null: unknown.</param>
/// <param name="Report">Null: it does not answer.</param>
internal sealed record InventoryCopy(string Name, string? Zone, StorageReport? Report)
{
    public IReadOnlyList<SegmentReport> Segments => Report?.Segments ?? [];

    public bool Answers => Segments.Count > 0 && !Report!.IsTooOld;

    /// <summary>It has joined the volume, and can bring the pages that it holds up to date.</summary>
    public bool IsIntact => Answers && Segments.All(s => s.Shards?.IsIntact ?? s.State is SegmentStates.Complete or SegmentStates.Behind);

    public bool HasIncompleteBranches => Report?.Branches?.Incomplete > 0;

    private ShardsReport? Shards => Segments is [var only] ? only.Shards : null;

    /// <summary>True when its page store has a shard, in whatever state.</summary>
    public bool Stores(int shard) => Answers && Shards?.Held.Contains(shard) != false;

    public bool Serves(int shard) => IsIntact && Stores(shard);

    public bool IsAssigned(int shard) => Shards?.Assigned.Contains(shard) != false;

    /// <summary>True when it has collected no version that an LSN needs. It learns of every pin before it does.</summary>
    public bool KeepsVersionsAt(string lsn) => Segments.All(s => s.Horizon is { } horizon && Lsn.Parse(horizon) <= Lsn.Parse(lsn));
}
