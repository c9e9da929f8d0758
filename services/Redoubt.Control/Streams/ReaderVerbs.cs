namespace Redoubt.Control.Streams;

/// <summary>
/// The orders of a change stream to its reader. The reader runs one PostgreSQL at a time: it lives as long as the connection that
/// ordered it, a later order for one ends it, and the reader closes that connection when it ends. Other orders run beside it.
/// </summary>
public static class ReaderVerbs
{
    /// <summary>Start a hot standby with a copy of the primary's slot, and the true WAL from that slot's restart LSN on.</summary>
    public const string Decode = "decode";

    /// <summary>Start a point-in-time replica at the slot's pin.</summary>
    public const string Snapshot = "snapshot";

    /// <summary>Pin the volume at the end of its durable WAL, in place of an earlier pin of the slot.</summary>
    public const string Pin = "pin";

    /// <summary>Remove the slot's pin, if there is one.</summary>
    public const string Unpin = "unpin";

    /// <summary>Report the volume, the end of its WAL and what the slot holds, from storage alone.</summary>
    public const string Inspect = "inspect";

    /// <summary>Report the end and the digest of the first WAL record in storage that ends at or after an LSN.</summary>
    public const string Fingerprint = "fingerprint";

    /// <summary>The same for some record of the decoder's WAL that ends at or after an LSN, usually from memory.</summary>
    public const string Followed = "followed";
}
