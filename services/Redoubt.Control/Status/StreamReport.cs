namespace Redoubt.Control.Status;

/// <summary>A segment as the primary sees it.</summary>
public sealed record StreamReport
{
    /// <summary>Name of the storage process, such as <c>storage-0</c>.</summary>
    public string Name { get; init => field = value ?? ""; } = "";

    /// <summary>Protection group.</summary>
    public int Group { get; init; }

    /// <summary>Segment complete LSN, as last acknowledged.</summary>
    public string? Scl { get; init; }

    /// <summary>The LSN up to which the segment has applied WAL to pages.</summary>
    public string? AppliedLsn { get; init; }

    public bool Connected { get; init; }
}
