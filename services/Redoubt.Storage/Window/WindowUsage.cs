namespace Redoubt.Storage.Window;

/// <summary>What one segment stores for the history window, as a function of where that begins.</summary>
/// <param name="Drops">Bytes of the page store that each truncation or drop hides.</param>
/// <param name="Applied">End of the last record in pages.</param>
/// <param name="IndexedFrom">The WAL from here on has as many frames as may be indexed in memory; 0: all of it has fewer.</param>
internal sealed record WindowUsage(
    IReadOnlyList<(ulong Sequence, int Size, ulong MaxEnd)> Files, IReadOnlyList<(ulong Lsn, long Bytes)> Drops, long StoreBytes,
    ulong Applied, ulong IndexedFrom)
{
    public static readonly WindowUsage None = new([], [], 0, 0, 0);

    public long LogBytes(ulong start) => Files.Sum(file => file.MaxEnd > start ? (long)file.Size : 0);

    /// <summary>WAL and old versions. The page store has each change once more, and cannot tell its bytes by age.</summary>
    public long Bytes(ulong start, bool withDrops)
    {
        long log = LogBytes(start);
        return log + Math.Min(StoreBytes, log + Drops.Sum(drop => withDrops && drop.Lsn > start ? drop.Bytes : 0));
    }
}
