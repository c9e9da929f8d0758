namespace Redoubt.History.Scripts;

/// <summary>One row of a <see cref="TableChanges"/>' temporary table. Texts are those of <see cref="TargetTable.Written"/>.</summary>
/// <param name="Number">From 1, within its table.</param>
/// <param name="Action"><c>insert</c>, <c>update</c>, <c>delete</c>, or <c>replace</c>: an update by deleting and inserting.</param>
/// <param name="Tid">Where the present row probably is.</param>
/// <param name="Present">What the table must have; null for an insert.</param>
/// <param name="Wanted">What it gets; null for a delete.</param>
internal sealed record StagedRow(long Number, string Action, string? Tid, string?[]? Present, string?[]? Wanted)
{
    /// <summary>The <c>xmin</c> that the present row must have; null: any.</summary>
    public long? Version { get; init; }

    /// <summary>The version that the wanted values come from. A script does not have it.</summary>
    public (uint Xmin, string Tid)? Origin { get; init; }
}
