using System.Numerics;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// The memory shared with pgshim about the local disk (<c>struct cache_page</c> in files/cache.h): how many bytes the data directory may still take, and of every
/// chunk of a file when it was last used and how often pages of it were evicted.
/// </summary>
/// <remarks>Chunks share entries by a hash. A shared entry makes a chunk look used more lately, and a read be made again: never anything wrong.</remarks>
public sealed unsafe class CachePage : IDisposable
{
    /// <summary>Pages of a chunk (<c>CHUNK</c>).</summary>
    public const int ChunkPages = 16;

    /// <summary>Bytes of a chunk.</summary>
    public const int ChunkLength = ChunkPages * PageRedo.PageSize;

    /// <summary>Ticks are counted modulo this.</summary>
    public const uint TickCircle = 1 << 24;

    private const uint Magic = 0x43434452;
    private const uint Version = 3;
    private const int EntriesAt = 8;
    private const int TickAt = 12;
    private const int RoomAt = 64;
    private const int LowAt = 72;
    private const int ReadsAt = 80;
    private const int WantedAt = 128;
    private const int AgentSleepsAt = 132;
    private const int MeasuredAt = 192;
    private const int FullAt = 196;
    private const int LogGoneAt = 200;
    private const int CutsAt = 256;
    private const int Cuts = 64;
    private const int HeaderLength = CutsAt + (Cuts * 8);
    private const int EntryLength = 8;

    // The low four bits count who is placing pages now, which can be several where chunks share an entry; the others count on.
    private const int PlacingBegins = 0x11;
    private const int PlacingEnds = 0x0F;

    private readonly MappedFile _file;
    private readonly byte* _memory;
    private readonly uint _entries;
    private readonly Lock _closing = new();
    private bool _isClosed;

    /// <summary>Maps a file of zeros that is as long as <see cref="LengthFor"/> said.</summary>
    public CachePage(string path)
    {
        long length = new FileInfo(path).Length;
        _file = new MappedFile(path, length);
        _memory = _file.Start;
        _entries = (uint)((length - HeaderLength) / EntryLength);
        *(uint*)_memory = Magic;
        *(uint*)(_memory + 4) = Version;
        *(uint*)(_memory + EntriesAt) = _entries;
        Tick = 1;
        AddRoom(long.MaxValue / 2); // until the files have been looked at
    }

    /// <summary>Length of the file for so many bytes of cache: four entries a chunk, 8 MiB at most.</summary>
    public static long LengthFor(long cacheBytes) =>
        HeaderLength + ((long)EntryLength * BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(4 * cacheBytes / ChunkLength, 4096, 1 << 20)));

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

    /// <summary>The log has said by then all that has made a file shorter so far; <see cref="ulong.MaxValue"/>: nobody knows.</summary>
    public ulong CutBefore(ulong inode) => Volatile.Read(ref *(ulong*)(_memory + CutsAt + ((long)(FileLocks.Mix(inode) & (Cuts - 1)) * 8)));

    /// <summary>The entry of a chunk of a file.</summary>
    public int EntryOf(ulong inode, long chunk) => (int)(FileLocks.Mix(inode ^ ((ulong)chunk * 0x9E3779B97F4A7C15UL)) & (_entries - 1));

    /// <summary>When a chunk was last used, and in how many ticks it was; 0 times: nothing of it is here.</summary>
    public (uint Tick, int Times) Used(int entry)
    {
        uint used = Volatile.Read(ref *Entry(entry));
        return (used >> 8, (int)(used & 255));
    }

    /// <summary>A chunk is used now, for the first time if nobody has used it yet; whoever holds the file's lock may say so.</summary>
    public void Touch(int entry) => Volatile.Write(ref *Entry(entry), (Tick << 8) | Math.Max(1, *Entry(entry) & 255));

    /// <summary>Nothing of a chunk is here any more; under the file's lock.</summary>
    public void Clear(int entry) => Volatile.Write(ref *Entry(entry), 0);

    /// <summary>Pages of a chunk begin to go, or have gone: what is read of it meanwhile is read again, and what was asked for before does not become local.</summary>
    public void CountPunch(int entry) => Count((ushort*)(Entry(entry) + 1), 1);

    /// <summary>Pages from storage begin to be put into a chunk: what is read of it meanwhile is read again. Under the file's lock.</summary>
    public void BeginPlacing(int entry) => Count((ushort*)(Entry(entry) + 1) + 1, PlacingBegins);

    /// <summary>They are there.</summary>
    public void EndPlacing(int entry) => Count((ushort*)(Entry(entry) + 1) + 1, PlacingEnds);

    /// <summary>How often pages of a chunk began or ceased to go.</summary>
    public int Punched(int entry) => Volatile.Read(ref *(ushort*)(Entry(entry) + 1));

    public void Dispose()
    {
        lock (_closing)
        {
            _isClosed = true;
        }

        _file.Dispose();
    }

    private static void Count(ushort* counter, int step)
    {
        ushort seen;
        do
        {
            seen = Volatile.Read(ref *counter);
        }
        while (Interlocked.CompareExchange(ref *counter, (ushort)(seen + step), seen) != seen);
    }

    private uint* Entry(int entry) => (uint*)(_memory + HeaderLength + ((long)entry * EntryLength));
}
