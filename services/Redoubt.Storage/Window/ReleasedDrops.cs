using Redoubt.Storage.Pages;

namespace Redoubt.Storage.Window;

/// <summary>Estimates the space of dropped pages that no history needs, and that is about to be free. For maintenance.</summary>
internal sealed class ReleasedDrops(TimeProvider time)
{
    /// <summary>A replica or a slow disk may hold the space for longer, and a volume must then be allowed to grow.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    /// <summary>By LSN. The sizes that they were counted from are collected before their space is free.</summary>
    private readonly Dictionary<ulong, (long Bytes, long? ReleasedAt)> _drops = [];
    private readonly DropCounter _counter = new(time, TimeSpan.FromSeconds(5));

    /// <summary>The estimate. Any thread may read it.</summary>
    public long Bytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Adds the new drops above the horizon, if a count is due.</summary>
    public void Count(PageStore store, ulong horizon, ulong applied) =>
        _counter.CountIfDue(store, horizon, applied)?.ForEach(drop => _drops.TryAdd(drop.Lsn, (drop.Bytes, null)));

    /// <param name="released">No history needs what was dropped up to this LSN.</param>
    /// <param name="freed">Garbage collection has done all that it can up to this LSN.</param>
    public void Update(ulong released, ulong freed)
    {
        long bytes = 0;
        foreach (var (lsn, drop) in _drops.Where(drop => drop.Key <= Math.Max(released, freed)).ToList())
        {
            if (lsn <= freed)
            {
                _drops.Remove(lsn);
                continue;
            }

            long since = drop.ReleasedAt ?? time.GetTimestamp();
            _drops[lsn] = (drop.Bytes, since);
            bytes += time.GetElapsedTime(since) < LongestWait ? drop.Bytes : 0;
        }

        Bytes = bytes;
    }
}
