namespace Redoubt.Control.Status;

/// <summary>
/// The pages of one segment (docs/decisions/0175). Pages always fall into the shards 0 and 1; a copy that has every page holds both.
/// </summary>
/// <param name="Assigned">The shards that it should hold.</param>
/// <param name="Held">The shards that its page store has.</param>
/// <param name="Holders">For each shard, the copies that should hold it under this segment's configuration.</param>
public sealed record ShardsReport(IReadOnlyList<int> Assigned, IReadOnlyList<int> Held, IReadOnlyList<IReadOnlyList<int>> Holders)
{
    /// <summary>It can bring the pages that it holds up to date: it has not failed, and is neither stale nor being rebuilt.</summary>
    public bool IsIntact { get; init; }

    /// <summary>It has all WAL, and is <see cref="SegmentStates.Repairing"/> only because it lacks a shard.</summary>
    public bool IsCopying { get; init; }

    /// <summary>Pages of a shard that it has given up still take space.</summary>
    public bool HasLeftovers { get; init; }

    /// <summary>Why it does not hold what is assigned yet; null: nothing is in the way.</summary>
    public string? Problem { get; init; }
}
