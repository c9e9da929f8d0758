using System.Numerics;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// The page of memory shared with pgshim (<c>struct log_page</c> in files/log_page.h): PostgreSQL's processes count their writes of the log in it, the agent
/// says which of them are durable, and until when clients may be answered.
/// </summary>
/// <remarks>All counts are modulo 2³². A process that writes the log wakes the agent only when it sleeps; the agent wakes syncs only when one may sleep.</remarks>
public sealed unsafe class LogPage : IDisposable
{
    /// <summary>Bytes of the file.</summary>
    public const int Length = 4096;

    private const uint Magic = 0x474C4452;
    private const uint Version = 1;
    private const int Writes = 64;
    private const int AgentSleeps = 68;
    private const int WrittenEndAt = 72;
    private const int RecordsEndAt = 80;
    private const int Durable = 128;
    private const int Sleepers = 132;
    private const int Overlaps = 136;
    private const int LeaseMs = 192;
    private const int First = 200;
    private const int NoRoom = 208;
    private const int NotKeptAt = 212;
    private const int EarlierComes = 216;
    private const int LostBeforeAt = 224;
    private const int CommitEndAt = 256;
    private const int WriterAt = 1016;
    private const int TracedAt = 1024;
    private const int TracedSlots = 256;
    private const int VdlAt = 2048;
    private const int CommitMarksAt = 2304;

    private readonly MappedFile _file;
    private readonly byte* _memory;
    private readonly Lock _closing = new();
    private bool _isClosed;

    /// <summary>Maps a file of <see cref="Length"/> zeros and makes it a log page.</summary>
    public LogPage(string path)
    {
        _file = new MappedFile(path, Length);
        _memory = _file.Start;
        *(uint*)_memory = Magic;
        *(uint*)(_memory + 4) = Version;
        SetLease(1); // long over: nobody is answered before storage has confirmed the epoch
    }

    /// <summary>How often the log was written. What was written before the count was raised is in the files.</summary>
    public uint WriteCount => Volatile.Read(ref *(uint*)(_memory + Writes));

    /// <summary>End of the furthest write: the end of a page.</summary>
    public Lsn WrittenEnd => new(Volatile.Read(ref *(ulong*)(_memory + WrittenEndAt)));

    /// <summary>All records before it were complete when they were written. Read it before <see cref="WrittenEnd"/>.</summary>
    internal Lsn RecordsEnd => new(Volatile.Read(ref *(ulong*)(_memory + RecordsEndAt)));

    /// <summary>Pages that PostgreSQL fetched and could not put into their file (modulo 2³²); 0 after <see cref="Dispose"/>.</summary>
    public uint NotKept
    {
        get
        {
            lock (_closing)
            {
                return _isClosed ? 0 : Volatile.Read(ref *(uint*)(_memory + NotKeptAt));
            }
        }
    }

    /// <summary>End of the newest commit or exclusive lock, durable or not, of which a client may have heard.</summary>
    /// <exception cref="ObjectDisposedException">PostgreSQL has ended.</exception>
    internal ulong CommitEnd
    {
        get
        {
            lock (_closing)
            {
                ObjectDisposedException.ThrowIf(_isClosed, this);
                return Volatile.Read(ref *(ulong*)(_memory + CommitEndAt));
            }
        }
    }

    /// <summary>An LSN, at most the given durable one, up to which PostgreSQL shows every commit; 0: unknown (state/commits.c).</summary>
    internal ulong VisibleUpTo(ulong durable)
    {
        lock (_closing)
        {
            ulong visible = _isClosed || Volatile.Read(ref *(ulong*)(_memory + CommitMarksAt)) != 0 ? 0 : durable;
            for (int at = CommitMarksAt + sizeof(ulong); at < Length && visible != 0; at += sizeof(ulong))
            {
                visible = Volatile.Read(ref *(ulong*)(_memory + at)) is > 0 and var mark ? Math.Min(visible, mark) : visible;
            }

            return visible;
        }
    }

    /// <summary>Whether the WAL can end at a position after the life that left a file: between what was durable and what was written.</summary>
    internal static bool AllowsEnd(string path, ulong end) =>
        File.Exists(path) && File.ReadAllBytes(path) is { Length: Length } page && BitConverter.ToUInt64(page, VdlAt) is var vdl
        && end >= vdl && end <= Math.Max(vdl, BitConverter.ToUInt64(page, WrittenEndAt));

    /// <summary>For walsenders and <see cref="AllowsEnd"/>. It must precede <see cref="SetDurable"/>, after which hint bits may say that a transaction committed.</summary>
    internal void SetVdl(ulong vdl) => Volatile.Write(ref *(ulong*)(_memory + VdlAt), vdl);

    /// <summary>See <see cref="Protocol.Tracing.CommitTrace.WriterOf"/>.</summary>
    internal void SetWriter(ulong writer) => Volatile.Write(ref *(ulong*)(_memory + WriterAt), writer);

    /// <summary>Whether a gateway records a span for a transaction's commit (state/traces.c). It is true only once.</summary>
    internal bool TakeGatewayClaim(uint xid)
    {
        lock (_closing)
        {
            return !_isClosed && Interlocked.CompareExchange(ref ((uint*)(_memory + TracedAt))[xid % TracedSlots], 0, xid) == xid;
        }
    }

    /// <summary>Sleeps while the count is <paramref name="seen"/>, at most so long; may return early.</summary>
    public void WaitForWrite(uint seen, int timeoutMs)
    {
        Volatile.Write(ref *(uint*)(_memory + AgentSleeps), 1);
        Interlocked.MemoryBarrier();
        if (WriteCount == seen)
        {
            Futex.Wait((uint*)(_memory + Writes), seen, timeoutMs);
        }

        Volatile.Write(ref *(uint*)(_memory + AgentSleeps), 0);
    }

    /// <summary>All whole records that were in the log at this count of writes are on a write quorum: syncs called until then return.</summary>
    public void SetDurable(uint count)
    {
        uint before = Interlocked.Exchange(ref *(uint*)(_memory + Durable), count), passed = count - before;
        if (passed != 0 && Volatile.Read(ref *(uint*)(_memory + Sleepers)) != 0)
        {
            // A sync sleeps with the bit of its count, so that those of later rounds sleep on.
            Futex.Wake((uint*)(_memory + Durable), passed >= 32 ? uint.MaxValue : BitOperations.RotateLeft((1u << (int)passed) - 1, (int)(before % 32) + 1));
        }
    }

    /// <summary>Whether a flush lets the next one begin while it waits (docs/decisions/0214). It may change at any time.</summary>
    internal void SetOverlaps(bool overlaps)
    {
        // A store would take the cache line from the flushes that watch it.
        ref uint word = ref *(uint*)(_memory + Overlaps);
        if ((word != 0) != overlaps)
        {
            Volatile.Write(ref word, overlaps ? 1u : 0u);
        }
    }

    /// <summary>Wakes the agent's thread that sleeps in <see cref="WaitForWrite"/>; nobody writes the log any more.</summary>
    public void Interrupt()
    {
        Interlocked.Increment(ref *(uint*)(_memory + Writes));
        Futex.WakeAll((uint*)(_memory + Writes));
    }

    /// <summary>Clients may be answered until then (milliseconds of <c>CLOCK_BOOTTIME</c>).</summary>
    public void SetLease(ulong untilMs) => Volatile.Write(ref *(ulong*)(_memory + LeaseMs), untilMs);

    /// <summary>The log files hold nothing before the page that this is in: PostgreSQL's reads of it fail.</summary>
    public void SetFirst(Lsn first) => Volatile.Write(ref *(ulong*)(_memory + First), WalAddress.PageStart(first).Value);

    /// <summary>Whether log from before that page is still being put there: who reads it waits.</summary>
    public void SetEarlierComes(bool comes) => Volatile.Write(ref *(uint*)(_memory + EarlierComes), comes ? 1u : 0u);

    /// <summary>From now on a checkpoint invalidates the slots that need WAL before the start of this file.</summary>
    internal void SetLostBefore(Lsn file) => Volatile.Write(ref *(ulong*)(_memory + LostBeforeAt), file.Value);

    /// <summary>Whether relations may grow; else PostgreSQL is told that the disk is full.</summary>
    public void SetRoom(bool mayGrow) => Volatile.Write(ref *(uint*)(_memory + NoRoom), mayGrow ? 0u : 1u);

    public void Dispose()
    {
        lock (_closing)
        {
            _isClosed = true;
        }

        _file.Dispose();
    }
}
