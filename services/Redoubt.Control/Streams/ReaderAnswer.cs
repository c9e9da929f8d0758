namespace Redoubt.Control.Streams;

/// <summary>The line that answers a <see cref="ReaderOrder"/>.</summary>
public sealed record ReaderAnswer
{
    /// <summary>One sentence when the order has failed.</summary>
    public string? Error { get; init; }

    /// <summary>The slot, its WAL or the pin no longer exists, so asking again is of no use.</summary>
    public bool IsGone { get; init; }

    public string? Volume { get; init; }

    /// <summary>The pin's LSN, the end of the durable WAL, or that of the record with the <see cref="Digest"/>.</summary>
    public string? Lsn { get; init; }

    /// <summary>The digest of a WAL record; null when the WAL ends before the LSN that was asked for.</summary>
    public string? Digest { get; init; }

    /// <summary>Where PostgreSQL listens. Its superuser needs no password there.</summary>
    public string? SocketFolder { get; init; }

    /// <summary>The number in the name of PostgreSQL's socket.</summary>
    public int Port { get; init; }

    public string? User { get; init; }

    /// <summary>WAL from the slot's restart LSN, as storage has it, to the end; null without the slot.</summary>
    public long? SlotHeldBytes { get; init; }

    /// <summary>The most WAL that storage and the primary keep for a slot.</summary>
    public long? SlotLimitBytes { get; init; }
}
