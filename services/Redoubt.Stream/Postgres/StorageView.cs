using Redoubt.Wal;

namespace Redoubt.Streaming.Postgres;

/// <summary>What storage knows of the volume and of a stream's slot.</summary>
/// <param name="SlotHeldBytes">WAL from the slot's restart LSN on; null without the slot.</param>
/// <param name="SlotLimitBytes">The most WAL that is kept for a slot.</param>
internal sealed record StorageView(string Volume, Lsn End, long? SlotHeldBytes, long? SlotLimitBytes)
{
    public double? SlotUsed => SlotLimitBytes > 0 ? (double?)SlotHeldBytes / SlotLimitBytes : null;
}
