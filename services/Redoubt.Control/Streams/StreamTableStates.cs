namespace Redoubt.Control.Streams;

/// <summary>The states of a table besides <see cref="StreamStates.Snapshotting"/> and <see cref="StreamStates.Streaming"/>.</summary>
public static class StreamTableStates
{
    /// <summary>Its snapshot is not planned yet.</summary>
    public const string Pending = "Pending";

    /// <summary>It gets no events until it is repaired, and then a new snapshot. The other tables go on.</summary>
    public const string Held = "Held";

    /// <summary>It is not published.</summary>
    public const string Excluded = "Excluded";
}
