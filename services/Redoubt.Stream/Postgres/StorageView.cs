using Redoubt.Streaming.Progress;
using Redoubt.Wal;

namespace Redoubt.Streaming.Postgres;

/// <summary>What storage knows of the volume and of a stream's slot.</summary>
/// <param name="Volume">Its id.</param>
/// <param name="End">Of the durable WAL.</param>
/// <param name="SlotHeldBytes">WAL from the slot's restart LSN on; null without the slot.</param>
/// <param name="SlotLimitBytes">The most WAL that is kept for a slot.</param>
internal sealed record StorageView(string Volume, Lsn End, long? SlotHeldBytes, long? SlotLimitBytes)
{
    /// <summary>The restart LSN that the slot is saved with. It never goes back, unless the volume does.</summary>
    public Lsn? SlotRestart => SlotHeldBytes is { } held ? new Lsn(End.Value - (ulong)held) : null;

    public double? SlotUsed => SlotLimitBytes > 0 ? (double?)SlotHeldBytes / SlotLimitBytes : null;

    /// <summary>Whether it lacks what the volume had when <paramref name="position"/> was committed.</summary>
    public bool IsOlderThan(StreamPosition position) =>
        position.Lsn > End + ReaderClient.LongestPageHeader || SlotRestart < position.SlotRestart;
}
