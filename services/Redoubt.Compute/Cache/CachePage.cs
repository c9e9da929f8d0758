using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// The memory shared with pgshim about the local disk (<c>struct cache_page</c> in files/cache.h): how many bytes the data directory may still take, and how
/// many of them may be dirty.
/// </summary>
public sealed unsafe class CachePage : IDisposable
{
    public const int Length = 4096;

    /// <summary>Ticks are counted modulo this.</summary>
    public const uint TickCircle = 1 << 24;

    private const uint Magic = 0x43434452;
    private const uint Version = 4;
    private const int TickAt = 8;
    private const int OldestRunningAt = 12;
    private const int MostEntriesAt = 16;
    private const int RoomAt = 64;
    private const int LowAt = 72;
    private const int ReadsAt = 80;
    private const int MostDiskReadersAt = 92;
    private const int MissTimeAt = 96;
    private const int WantedAt = 128;
    private const int AgentSleepsAt = 132;
    private const int MeasuredAt = 192;
    private const int FullAt = 196;
    private const int LogGoneAt = 200;
    private const int MostDirtyAt = 256;
    private const int MostForcedAt = 264;
    private const int WritebackSleepsAt = 272;

    // Until pgshim has measured them.
    private const uint FirstDiskReaders = 16;
    private const uint FirstMissMicroseconds = 1_000;

    private readonly MappedFile _file;
    private readonly byte* _memory;
    private readonly Lock _closing = new();
    private bool _isClosed;

    /// <summary>Maps a file of <see cref="Length"/> zeros.</summary>
    public CachePage(string path)
    {
        _file = new MappedFile(path, Length);
        _memory = _file.Start;
        *(uint*)_memory = Magic;
        *(uint*)(_memory + 4) = Version;
        *(uint*)(_memory + MostDiskReadersAt) = FirstDiskReaders;
        *(uint*)(_memory + MissTimeAt) = FirstMissMicroseconds;
        Tick = 1;
        AddRoom(long.MaxValue / 2); // until the files have been looked at
        SetDirtyLimits(long.MaxValue, long.MaxValue);
    }

    /// <summary>The clock by which use is remembered.</summary>
    public uint Tick
    {
        get => *(uint*)(_memory + TickAt);
        set => Volatile.Write(ref *(uint*)(_memory + TickAt), value % TickCircle);
    }

    /// <summary>Bytes that the files may still take; below 0 more was taken than there was.</summary>
    public long Room => Volatile.Read(ref *(long*)(_memory + RoomAt));

    /// <summary>Pages that PostgreSQL has read, wherever they came from; 0 after <see cref="Dispose"/>.</summary>
    public ulong Reads
    {
        get
        {
            lock (_closing)
            {
                return _isClosed ? 0 : Volatile.Read(ref *(ulong*)(_memory + ReadsAt));
            }
        }
    }

    /// <summary>Gives room, or takes it.</summary>
    public void AddRoom(long bytes) => Interlocked.Add(ref *(long*)(_memory + RoomAt), bytes);

    /// <summary>True while pages that nobody has asked for may come: the last room is for PostgreSQL's own reads and writes.</summary>
    public bool HasRoomToPrefetch => Room > Low / 2;

    private long Low => Volatile.Read(ref *(long*)(_memory + LowAt));

    /// <summary>Takes room as pgshim does, and wakes the evictor when it runs short.</summary>
    public void TakeRoom(long bytes)
    {
        if (Interlocked.Add(ref *(long*)(_memory + RoomAt), -bytes) < Low)
        {
            Interrupt();
        }
    }

    /// <summary>Below this much room <see cref="WaitForWish"/> returns.</summary>
    public void SetLow(long bytes) => Volatile.Write(ref *(long*)(_memory + LowAt), bytes);

    /// <summary>Sleeps until somebody takes from the last room, at most so long.</summary>
    public void WaitForWish(int timeoutMs)
    {
        uint seen = Volatile.Read(ref *(uint*)(_memory + WantedAt));
        Volatile.Write(ref *(uint*)(_memory + AgentSleepsAt), 1);
        Interlocked.MemoryBarrier();
        if (Room >= Volatile.Read(ref *(long*)(_memory + LowAt)))
        {
            Futex.Wait((uint*)(_memory + WantedAt), seen, timeoutMs);
        }

        Volatile.Write(ref *(uint*)(_memory + AgentSleepsAt), 0);
    }

    /// <summary>Wakes who sleeps in <see cref="WaitForWish"/>.</summary>
    public void Interrupt()
    {
        Interlocked.Increment(ref *(uint*)(_memory + WantedAt));
        Futex.WakeAll((uint*)(_memory + WantedAt));
    }

    /// <summary>Lets those look again who wait for room.</summary>
    /// <param name="isFull">There is none, and nothing more can go: they get an error.</param>
    public void Tell(bool isFull)
    {
        Volatile.Write(ref *(uint*)(_memory + FullAt), isFull ? 1u : 0u);
        Interlocked.Increment(ref *(uint*)(_memory + MeasuredAt));
        Futex.WakeAll((uint*)(_memory + MeasuredAt));
    }

    /// <summary>Log before an LSN may lack in its files from now on: who reads it looks.</summary>
    public void SetLogGone(Lsn before)
    {
        Volatile.Write(ref *(ulong*)(_memory + LogGoneAt), before.Value);
        Interlocked.MemoryBarrier();
    }

    /// <summary>About so many chunks may be cached, so that the page map fits its memory.</summary>
    public uint MostEntries
    {
        get => *(uint*)(_memory + MostEntriesAt);
        set => *(uint*)(_memory + MostEntriesAt) = value;
    }

    /// <summary>No transaction before this one runs, so pgshim need not remember its command IDs.</summary>
    public void SetOldestRunning(uint xid) => Volatile.Write(ref *(uint*)(_memory + OldestRunningAt), xid);

    /// <inheritdoc cref="DirtyLimit.Most"/>
    public long MostDirty => Volatile.Read(ref *(long*)(_memory + MostDirtyAt));

    /// <summary>Tells pgshim the two figures of a <see cref="DirtyLimit"/>.</summary>
    public void SetDirtyLimits(long most, long mostForced)
    {
        Volatile.Write(ref *(long*)(_memory + MostDirtyAt), most);
        Volatile.Write(ref *(long*)(_memory + MostForcedAt), mostForced);
    }

    /// <summary>Sleeps until <see cref="WakeWriteback"/>, at most so long, unless there is work already.</summary>
    public void WaitForBacklog(Func<bool> hasWork, int timeoutMs)
    {
        Interlocked.Exchange(ref *(uint*)(_memory + WritebackSleepsAt), 1);
        if (!hasWork())
        {
            Futex.Wait((uint*)(_memory + WritebackSleepsAt), 1, timeoutMs);
        }

        Volatile.Write(ref *(uint*)(_memory + WritebackSleepsAt), 0);
    }

    public void WakeWriteback()
    {
        if (Interlocked.Exchange(ref *(uint*)(_memory + WritebackSleepsAt), 0) != 0)
        {
            Futex.WakeAll((uint*)(_memory + WritebackSleepsAt));
        }
    }

    public void Dispose()
    {
        lock (_closing)
        {
            _isClosed = true;
        }

        _file.Dispose();
    }
}
