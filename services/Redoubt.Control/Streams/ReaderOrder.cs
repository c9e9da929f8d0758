namespace Redoubt.Control.Streams;

/// <summary>What a change stream asks of its reader: the first line on a connection to <c>REDOUBT_READER_SOCKET</c>.</summary>
public sealed record ReaderOrder
{
    /// <summary>One of <see cref="ReaderVerbs"/>.</summary>
    public required string Verb { get; init; }

    /// <summary><see cref="StreamDefinition.Slot"/>.</summary>
    public required string Slot { get; init; }

    /// <summary>For a pin or a fingerprint, the lowest LSN that will do; for a snapshot, the pin's.</summary>
    public string? Lsn { get; init; }
}
