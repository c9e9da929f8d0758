using System.Numerics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>
/// The marks of a replica's pages, in memory shared with pgshim. A page's mark is the end LSN of the last record that replay has skipped
/// for it, and the page must not be read at an earlier LSN. pgshim writes the marks (<c>struct marks</c> in skip.h). Thread-safe.
/// </summary>
/// <remarks>Pages of a group share marks by a hash, so a mark always ends a record of that group, which the replay has reached.</remarks>
internal sealed unsafe class SkipMarks : IPageMarks, IDisposable
{
    private const uint Magic = 0x4B4D4452;
    private const uint Version = 1;
    private const int SkipsAt = 20;
    private const int SkippedAt = 64;
    private const int MarksAt = 128;

    /// <summary>A shared mark makes a read wait for storage to apply recent WAL. At 10,000 skips a second, one in 26 does.</summary>
    private const int AllSlots = 1 << 18;

    private readonly Lock _gate = new();
    private readonly MappedFile _file;
    private readonly GroupRouter _router;
    private readonly int _slots;
    private ulong _counted;
    private bool _isClosed;

    /// <summary>Makes the file, before PostgreSQL starts.</summary>
    public SkipMarks(string path, OsAccount owner, PgVersion version, GroupRouter router)
    {
        const long length = MarksAt + (AllSlots * sizeof(ulong));
        NativeFile.CreateZeroed(path, length, owner);
        _file = new MappedFile(path, length);
        _router = router;
        _slots = AllSlots / (int)BitOperations.RoundUpToPowerOf2((uint)router.Groups);
        ReadOnlySpan<uint> header = [Magic, Version, (uint)version, (uint)router.Groups, (uint)_slots];
        header.CopyTo(new Span<uint>(_file.Start, header.Length));
    }

    /// <summary>True if pgshim knows this PostgreSQL. That is settled before the first heap or B-tree record is replayed.</summary>
    public bool IsSkipping
    {
        get
        {
            lock (_gate)
            {
                return !_isClosed && Volatile.Read(ref *(uint*)(_file.Start + SkipsAt)) != 0;
            }
        }
    }

    /// <summary>The number of records that were skipped since the last call.</summary>
    public ulong TakeSkipped()
    {
        lock (_gate)
        {
            ulong before = _counted;
            _counted = _isClosed ? before : Volatile.Read(ref *(ulong*)(_file.Start + SkippedAt));
            return _counted - before;
        }
    }

    /// <exception cref="PageUnavailableException">The replica has stopped.</exception>
    public ulong MarkOf(in PageKey key)
    {
        if (key.Fork != Fork.Main)
        {
            return 0;
        }

        long slot = (_router.GroupOf(key) * _slots) + ((int)SharedHash.Mix(((ulong)key.Rel.RelNumber << 32) | key.Block) & (_slots - 1));
        lock (_gate)
        {
            return _isClosed
                ? throw new PageUnavailableException("the replica has stopped")
                : Volatile.Read(ref ((ulong*)(_file.Start + MarksAt))[slot]);
        }
    }

    /// <summary>The highest mark of the pages whose keys are encoded one after another by <see cref="PageKey.Write"/>.</summary>
    /// <exception cref="PageUnavailableException">The replica has stopped.</exception>
    public ulong Highest(ReadOnlySpan<byte> keys)
    {
        ulong highest = 0;
        for (; !keys.IsEmpty; keys = keys[PageKey.EncodedLength..])
        {
            highest = Math.Max(highest, MarkOf(PageKey.Read(keys)));
        }

        return highest;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                _isClosed = true;
                _file.Dispose();
            }
        }
    }
}
