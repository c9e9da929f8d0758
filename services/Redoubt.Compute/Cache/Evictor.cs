using System.Diagnostics;
using System.Numerics;
using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Keeps the data directory within its size: when room runs short, pages that were not used lately become holes again, and come back from storage when
/// somebody asks for them. One thread.
/// </summary>
/// <remarks>
/// A page may go when storage has it, at an LSN at which reads are served from now on [I]; what the log does not say of it is remembered (<see cref="HeapDetails"/>).
/// Time is counted in what comes into the cache: a tick is a 64th of it. Chunks that were used in three ticks or more stay for one round of the cache longer
/// than those that somebody only passed through. So do temporary files, whose pages have to be sent away first (<see cref="SpilledFiles"/>).
/// </remarks>
internal sealed class Evictor : IDisposable
{
    private const int TicksOfCache = 64;
    private const int Oldest = 2 * TicksOfCache;
    private const int OftenUsed = 3;
    private const int ChunkBits = 16; // a file has up to 8,192
    private const int IdleMs = 100;
    private const int QuietMs = 2_000;
    private const int RetryMs = 20;
    private const int FullAfterMs = 5_000;
    private const int WriteEveryMs = 2_000;
    private const int LookShare = 20;
    private const int LookShareInNeed = 3;
    private const int MostLookMs = 10_000;
    private const int QuietLookMs = 30_000;
    private const int IdleMsPerFile = 5; // about a thousand times what a look at it takes
    private const long Never = long.MinValue / 2;

    private readonly CachePage _page;
    private readonly FileLocks _locks;
    private readonly LocalFiles _files;
    private readonly DiskBudget _budget;
    private readonly LogFacts _facts;
    private readonly EvictedPages _evicted;
    private readonly GroupRouter _router;
    private readonly Func<int, ulong> _readPoint;
    private readonly ILogger _logger;
    private readonly Thread _thread;
    private readonly byte[] _chunk = new byte[CachePage.ChunkLength];
    private readonly byte[] _again = new byte[CachePage.ChunkLength];
    private readonly List<CommandId> _commands = [];
    private readonly List<ulong> _chunks = [];  // youth, index of the file, chunk
    private int _next = -1;                     // in the list; -1: it is to be made
    private readonly ulong[] _readPoints;
    private volatile bool _stopping;
    private long _taken;
    private long _moved;
    private long _lookedAt = Never;
    private long _lookMs;
    private long _budgetedAt = Never;
    private long _budgetedRoom;

    /// <param name="page">Shared with pgshim.</param>
    /// <param name="locks">Shared with pgshim.</param>
    /// <param name="files">What there is.</param>
    /// <param name="budget">How much of it there may be.</param>
    /// <param name="facts">What the log says of pages that may go.</param>
    /// <param name="evicted">Completes pages that come back.</param>
    /// <param name="groups">How many there are.</param>
    /// <param name="readPoint">Where pages of a group are read from now on; never goes back.</param>
    /// <param name="logger">Told of what nobody expects.</param>
    public Evictor(
        CachePage page, FileLocks locks, LocalFiles files, DiskBudget budget, LogFacts facts, EvictedPages evicted, int groups, Func<int, ulong> readPoint, ILogger logger)
    {
        (_page, _locks, _files, _budget, _facts, _evicted, _readPoint, _logger) = (page, locks, files, budget, facts, evicted, readPoint, logger);
        _router = new GroupRouter(groups);
        _readPoints = new ulong[groups];
        _thread = new Thread(Run) { Name = "evictor", IsBackground = true };
    }

    /// <summary>Pages of earlier lives: they go first.</summary>
    public LeftPages? Left { get; init; }

    /// <summary>PostgreSQL's own log: what is more than its share goes before any page.</summary>
    public required LocalLog Log { get; init; }

    /// <summary>Files that exist although no look finds them.</summary>
    public required DeferredFiles Deferred { get; init; }

    /// <summary>Where pages of temporary files go.</summary>
    public required SpilledFiles Spilled { get; init; }

    /// <summary>
    /// Has PostgreSQL write what only its shared buffers have, and give up log: where it has made relations longer the files are zeros until then, which cannot go. It never throws.
    /// </summary>
    public required Func<Task> Write { get; init; }

    /// <summary>The first look waits so long unless room runs short.</summary>
    public TimeSpan FirstLookAfter { get; init; }

    /// <summary>Pages evicted so far.</summary>
    public long Evicted { get; private set; }

    /// <summary>Bytes on the disk, at the last look.</summary>
    public long Allocated => _files.Allocated;

    /// <summary>True after the first look, which has told how much room there is.</summary>
    public bool HasLooked => Volatile.Read(ref _lookedAt) != Never;

    /// <summary>Begins with a look at the files. Until that is done, which takes seconds with very many of them, PostgreSQL may take the reserve and no more.</summary>
    public void Start()
    {
        _page.AddRoom(_budget.High - _page.Room);
        _thread.Start();
    }

    public void Dispose()
    {
        _stopping = true;

        // An interruption just before it waits is lost.
        do
        {
            _page.Interrupt();
        }
        while (_thread.IsAlive && !_thread.Join(RetryMs));
    }

    private void Run()
    {
        _page.SetLow(_budget.Low);
        long started = Stopwatch.GetTimestamp();
        while (!_stopping && _page.Room >= _budget.Low && Stopwatch.GetElapsedTime(started) < FirstLookAfter)
        {
            _page.WaitForWish(IdleMs);
        }

        long room = _page.Room, fullSince = Environment.TickCount64;
        long begun = Never, wrote = Never; // when the last checkpoint began, and the last that has ended
        Task? writing = null;
        while (!_stopping)
        {
            try
            {
                _page.WaitForWish(_lookedAt == Never ? 0 : room == _budgetedRoom ? QuietMs : IdleMs);
                if (_stopping)
                {
                    return;
                }

                CountTicks(ref room);
                room += Log.Discard();
                bool isShort = _page.Room < _budget.Low;
                fullSince = isShort ? fullSince : Environment.TickCount64;
                if (isShort || (Environment.TickCount64 - _budgetedAt > MostLookMs && !TrySkipIdleLook(ref room)))
                {
                    // Looking costs a system call a file: no more than a share of the time, and a larger one when somebody waits.
                    bool looks = Environment.TickCount64 - _lookedAt >= _lookMs * (_page.Room > 0 ? LookShare : LookShareInNeed);
                    if (looks)
                    {
                        Look();
                    }

                    _evicted.Forget(_facts.Finished);
                    long freed = 0;
                    if (_page.Room < _budget.Low)
                    {
                        freed = Evict(_budget.High - _page.Room);
                    }

                    room = _page.Room;
                    long now = Environment.TickCount64;
                    fullSince = freed > 0 || room > 0 ? now : fullSince;
                    if (room <= 0 && now - fullSince > FullAfterMs && Log.Free(_budget.High - room, kept: 0, evenOfSlots: true) is > 0 and var ofSlots)
                    {
                        _logger.SlotsLogGone(ofSlots);
                        freed += ofSlots;
                    }

                    if (writing is { IsCompleted: true })
                    {
                        (writing, wrote) = (null, begun);
                    }

                    if (room <= 0 && writing is null && now - begun > WriteEveryMs)
                    {
                        (writing, begun) = (Write(), now);
                    }

                    if (looks || freed > 0)
                    {
                        _page.Tell(isFull: now - fullSince > FullAfterMs && wrote >= fullSince);
                    }

                    if (isShort && freed == 0)
                    {
                        Thread.Sleep(RetryMs); // nothing can go now: log that is being applied will change that
                    }
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                _logger.EvictionFailed(e.Message);
                Thread.Sleep(IdleMs);
            }
        }
    }

    private void CountTicks(ref long room)
    {
        long moved = Left?.Taken ?? 0, now = _page.Room;
        _taken += Math.Max(0, room - now);
        _page.AddRoom((moved - _moved) * PageRedo.PageSize); // they went from there to here
        (_moved, now) = (moved, _page.Room);
        room = now;
        long tick = Math.Max(1, _budget.Size / TicksOfCache);
        _page.Tick += (uint)(_taken / tick);
        _taken %= tick;
    }

    /// <summary>While no room is taken, many files are measured rarely. The size and the disk's free space still apply at once.</summary>
    private bool TrySkipIdleLook(ref long room)
    {
        long now = Environment.TickCount64;
        if (room != _budgetedRoom || !_files.IsComplete || now - _lookedAt > Math.Max(QuietLookMs, (long)_files.Count * IdleMsPerFile))
        {
            return false;
        }

        room = _budget.RoomFor(_files.Allocated);
        _page.AddRoom(room - _budgetedRoom);
        _page.SetLow(_budget.Low);
        (_budgetedRoom, _budgetedAt) = (room, now);
        return true;
    }

    private void Look()
    {
        long began = Stopwatch.GetTimestamp(), before = _page.Room;
        _moved = Left?.Taken ?? 0;
        _chunks.Clear();
        _next = -1;
        AskReadPoints();
        _facts.BeginLook();
        var wasDeferred = Deferred.Snapshot(); // first, or a file that is created in between would be in neither
        _files.Look();
        if (_files.IsComplete)
        {
            _facts.ForgetMissing(rel => _files.Seen.Contains(rel) || wasDeferred(rel), _readPoints.Min());
        }

        Spilled.ForgetMissing(_files.Root);

        // What was taken during the look may be in it or not: it is counted.
        long taken = Math.Max(0, before - _page.Room);
        _budgetedRoom = _budget.RoomFor(_files.Allocated);
        _page.AddRoom(_budgetedRoom - taken - _page.Room);
        _page.SetLow(_budget.Low);
        _budgetedAt = _lookedAt = Environment.TickCount64;
        _lookMs = (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    private void AskReadPoints()
    {
        for (int group = 0; group < _readPoints.Length; group++)
        {
            _readPoints[group] = _readPoint(group);
        }
    }

    /// <summary>Evicts what was not used for longest until so many bytes are free, or nothing more can go.</summary>
    /// <returns>Bytes freed.</returns>
    private long Evict(long wanted)
    {
        AskReadPoints();
        // The reserve is for the log too; when half of it has gone, pages alone do not help.
        long freed = Log.Free(wanted, _page.Room < -_budget.Low ? 0 : LogOnDisk.Most(_budget.Size), evenOfSlots: false);
        if (freed < wanted && Left?.Free(wanted - freed) is { } left)
        {
            _page.AddRoom(left);
            freed += left;
        }

        if (freed < wanted && _next < 0)
        {
            FindChunks();
        }

        SafeFileHandle? handle = null;
        try
        {
            for (int opened = -1; freed < wanted && _next < _chunks.Count && !_stopping; _next++)
            {
                ulong found = _chunks[_next];
                int index = (int)(found >> ChunkBits & uint.MaxValue);
                long chunk = (long)(found & ((1 << ChunkBits) - 1));
                var file = _files.Relations[index];
                int entry = _page.EntryOf(file.Inode, chunk);
                if (Youth(file, entry) > (int)(found >> (32 + ChunkBits)))
                {
                    continue; // used since
                }

                if (index != opened)
                {
                    handle?.Dispose();
                    handle = Open(file);
                    opened = index;
                }

                freed += handle is null ? 0 : file.Temporary is null ? EvictChunk(file, handle, chunk, entry) : SpillChunk(file, handle, chunk, entry);
            }
        }
        finally
        {
            handle?.Dispose();
        }

        return freed;
    }

    /// <summary>Once after each look at the files, when room is short: lists what is here of relations whose pages may go, the oldest first. The files say what that is, not <see cref="CachePage"/>, in which chunks share entries.</summary>
    private void FindChunks()
    {
        long began = Stopwatch.GetTimestamp();
        ulong readPoint = _readPoints.Min();
        for (int i = 0; i < _files.Relations.Count && !_stopping; i++)
        {
            var file = _files.Relations[i];
            if (file.Temporary is null && !_facts.Holds(file.First.Rel, readPoint))
            {
                continue;
            }

            using var handle = Open(file);
            for (long? at = handle is null ? null : NativeFile.SeekData(handle, 0); at is { } data; at = NativeFile.SeekData(handle!, (data / CachePage.ChunkLength + 1) * CachePage.ChunkLength))
            {
                long chunk = data / CachePage.ChunkLength;
                _chunks.Add((ulong)Youth(file, _page.EntryOf(file.Inode, chunk)) << (32 + ChunkBits) | (ulong)i << ChunkBits | (ulong)chunk);
            }
        }

        _chunks.Sort();
        _next = 0;
        _lookMs += (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    /// <summary>Null when the file is another's by now, or nobody's.</summary>
    private static SafeFileHandle? Open(in LocalFiles.RelationFile file)
    {
        try
        {
            var handle = File.OpenHandle(file.Path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            if (LocalFiles.IsThere(file))
            {
                return handle;
            }

            handle.Dispose();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // Dropped.
        }

        return null;
    }

    /// <summary>Who has least goes first.</summary>
    private int Youth(in LocalFiles.RelationFile file, int entry) => Oldest - Age(entry) + (file.Temporary is null ? 0 : TicksOfCache);

    /// <summary>How long a chunk was not used, in ticks.</summary>
    private int Age(int entry)
    {
        var (tick, times) = _page.Used(entry);
        if (times == 0)
        {
            return Oldest;
        }

        int age = (int)((_page.Tick - tick) & (CachePage.TickCircle - 1));
        return times >= OftenUsed ? Math.Clamp(age - TicksOfCache, 0, Oldest) : Math.Min(age, Oldest);
    }

    /// <summary>Makes holes of a chunk's pages that may go.</summary>
    private long EvictChunk(in LocalFiles.RelationFile file, SafeFileHandle handle, long chunk, int entry)
    {
        long offset = chunk * CachePage.ChunkLength;
        _locks.Enter(file.Inode, offset, CachePage.ChunkLength);
        try
        {
            var (pages, present) = ReadData(handle, offset);
            uint go = 0, stay = 0;
            for (int i = 0; i < pages; i++)
            {
                if ((present >> i & 1) == 0)
                {
                    continue;
                }

                var page = _chunk.AsSpan(i * PageRedo.PageSize, PageRedo.PageSize);
                var key = file.First with { Block = file.First.Block + (uint)((offset / PageRedo.PageSize) + i) };
                _commands.Clear();
                if (page.IndexOfAnyExcept((byte)0) < 0)
                {
                    long at = offset + (i * (long)PageRedo.PageSize);
                    if (NativeFile.SeekData(handle, at) != at)
                    {
                        continue; // a hole
                    }

                    // PostgreSQL has not begun it, or has it in its buffers only. Storage knows nothing of it, unless a page was there that has been cut off since.
                    bool mayGo = _page.CutBefore(file.Inode) <= _readPoints[_router.GroupOf(key)];
                    (go, stay) = mayGo ? (go | 1u << i, stay) : (go, stay | 1u << i);
                    continue;
                }

                if (HeapDetails.MayGo(page, _readPoints[_router.GroupOf(key)], _facts.OldestRunning, _commands, out bool isAllVisible))
                {
                    _evicted.Remember(key, isAllVisible, _commands, _facts.Reports);
                    go |= 1u << i;
                }
                else
                {
                    stay |= 1u << i;
                }
            }

            long freed = Punch(handle, offset, go, stay, entry, pages);
            if (stay == 0 && go != 0)
            {
                _page.Clear(entry);
            }
            else
            {
                _page.Touch(entry); // not looked at again soon
            }

            return freed;
        }
        finally
        {
            _locks.Exit(file.Inode);
        }
    }

    /// <summary>Reads the pages of a chunk that are no holes: reading a hole would fill the kernel's cache with zeros.</summary>
    /// <returns>How many pages the chunk has, and a bit for each that was read.</returns>
    private (int Pages, uint Present) ReadData(SafeFileHandle handle, long offset)
    {
        int pages = (int)Math.Clamp((RandomAccess.GetLength(handle) - offset) / PageRedo.PageSize, 0, CachePage.ChunkPages);
        uint present = 0;
        for (long i = 0; i < pages && NativeFile.SeekData(handle, offset + (i * PageRedo.PageSize)) is { } data; i++)
        {
            i = (data - offset) / PageRedo.PageSize;
            present |= i < pages ? 1u << (int)i : 0;
        }

        for (uint rest = present; rest != 0;)
        {
            int first = BitOperations.TrailingZeroCount(rest), count = BitOperations.TrailingZeroCount(~(rest >> first));
            var run = _chunk.AsSpan(first * PageRedo.PageSize, count * PageRedo.PageSize);
            if (RandomAccess.Read(handle, run, offset + (first * PageRedo.PageSize)) != run.Length)
            {
                return default;
            }

            rest &= uint.MaxValue << (first + count);
        }

        return (pages, present);
    }

    /// <summary>Sends a chunk of a temporary file away and makes holes of it. Nobody waits for that: what was written meanwhile stays.</summary>
    private long SpillChunk(in LocalFiles.RelationFile file, SafeFileHandle handle, long chunk, int entry)
    {
        long offset = chunk * CachePage.ChunkLength;
        int pages = RandomAccess.Read(handle, _chunk, offset) / PageRedo.PageSize;
        uint go = 0;
        for (int i = 0; i < pages; i++)
        {
            go |= _chunk.AsSpan(i * PageRedo.PageSize, PageRedo.PageSize).IndexOfAnyExcept((byte)0) < 0 ? 0 : 1u << i;
        }

        if (go == 0 || !Spilled.Put(file.Temporary!, chunk, _chunk, go))
        {
            return 0;
        }

        _locks.Enter(file.Inode, offset, CachePage.ChunkLength);
        try
        {
            int still = RandomAccess.Read(handle, _again, offset) / PageRedo.PageSize;
            for (int i = 0; i < pages; i++)
            {
                var page = new Range(i * PageRedo.PageSize, (i + 1) * PageRedo.PageSize);
                go &= i < still && _chunk.AsSpan(page).SequenceEqual(_again.AsSpan(page)) ? uint.MaxValue : ~(1u << i);
            }

            return Punch(handle, offset, go, stay: ~go, entry, pages);
        }
        finally
        {
            _locks.Exit(file.Inode);
        }
    }

    /// <summary>Pages that neither go nor stay are holes already: one call reaches across them.</summary>
    private long Punch(SafeFileHandle handle, long offset, uint go, uint stay, int entry, int pages)
    {
        if (go == 0)
        {
            return 0;
        }

        long freed = 0;
        _page.CountPunch(entry);
        try
        {
            for (int i = 0; i < pages; i++)
            {
                int begin = i, going = 0;
                while (i < pages && (stay >> i & 1) == 0)
                {
                    going += (int)(go >> i++ & 1);
                }

                if (going > 0 && NativeFile.PunchHole(handle, offset + (begin * (long)PageRedo.PageSize), (i - begin) * (long)PageRedo.PageSize))
                {
                    freed += going * (long)PageRedo.PageSize;
                }
            }
        }
        finally
        {
            _page.CountPunch(entry);
        }

        _page.AddRoom(freed);
        Evicted += freed / PageRedo.PageSize;
        return freed;
    }
}
