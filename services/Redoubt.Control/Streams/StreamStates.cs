namespace Redoubt.Control.Streams;

/// <summary>The states of a change stream.</summary>
public static class StreamStates
{
    /// <summary>It opens its destination, checks its tables or starts its reader.</summary>
    public const string Starting = "Starting";

    /// <summary>It publishes the existing rows of tables.</summary>
    public const string Snapshotting = "Snapshotting";

    public const string Streaming = "Streaming";

    /// <summary>The destination or the database is unavailable; it continues by itself.</summary>
    public const string Waiting = "Waiting";

    /// <summary>Continuing would skip something. A person must act; the stream keeps checking whether the cause is gone.</summary>
    public const string Stopped = "Stopped";

    /// <summary>Its slot, publication and pin are gone, as <c>REDOUBT_STREAM_DROP</c> asked.</summary>
    public const string Dropped = "Dropped";
}
