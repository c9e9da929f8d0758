namespace Redoubt.History.Changes;

/// <summary>Two states that differ, within some blocks, by exactly some transactions.</summary>
/// <param name="From">LSN of the earlier state.</param>
/// <param name="Commits">Oldest first. The later state is that of the last.</param>
/// <param name="Changed">The blocks. Other transactions may have changed others.</param>
internal sealed record Interval(ulong From, IReadOnlyList<Commit> Commits, ChangedBlocks Changed)
{
    public ulong To => Commits[^1].End;

    /// <summary>
    /// The later state still links each row's versions. Between two commits a page may be pruned, and Redoubt's own commands write some
    /// updates as a delete and an insert.
    /// </summary>
    public bool HasChains => Commits is [{ Marks: [] }];
}
