namespace Redoubt.Control.History;

/// <summary>
/// A state of the cluster as a user names it; with no member set, the present. A text such as <c>yesterday</c> has two readings, and a
/// snapshot of that name counts first.
/// </summary>
public sealed record HistoryPoint
{
    /// <summary>The state with every record that ends at or below it.</summary>
    public ulong? Lsn { get; init; }

    /// <summary>The name in storage of what may be a snapshot.</summary>
    public string? Snapshot { get; init; }

    /// <summary>The state with every transaction that ended at or before it.</summary>
    public DateTimeOffset? Time { get; init; }
}
