namespace Redoubt.Control.Streams;

/// <summary>The states of a table besides <see cref="StreamStates.Snapshotting"/> and <see cref="StreamStates.Streaming"/>.</summary>
public static class StreamTableStates
{
    /// <summary>Its snapshot is not planned yet.</summary>
    public const string Pending = "Pending";

    /// <summary>Its changes go out, but it gets no snapshot until it is repaired.</summary>
    public const string Held = "Held";

    /// <summary>It is not published.</summary>
    public const string Excluded = "Excluded";
}
