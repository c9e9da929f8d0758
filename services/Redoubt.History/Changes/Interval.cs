namespace Redoubt.History.Changes;

/// <summary>Two states whose difference, within the given blocks, is exactly the work of the given transactions.</summary>
/// <param name="From">LSN of the earlier state.</param>
/// <param name="Commits">Oldest first. The later state is that of the last.</param>
/// <param name="Changed">Other transactions may have changed blocks outside these.</param>
internal sealed record Interval(ulong From, IReadOnlyList<Commit> Commits, ChangedBlocks Changed)
{
    public ulong To => Commits[^1].End;

    /// <summary>
    /// Whether the later state still has the update chains that link each row's versions. Between two commits a page may be pruned, and
    /// Redoubt's own commands write some updates as a delete and an insert.
    /// </summary>
    public bool HasChains => Commits is [{ Marks: [] }];
}
