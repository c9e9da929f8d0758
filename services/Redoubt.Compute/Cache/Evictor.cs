using System.Diagnostics;
using System.Numerics;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Keeps the data directory within its size: when room runs short, pages that were not used lately become absent again, and come back from storage when
/// somebody asks for them. One thread.
/// </summary>
/// <remarks>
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

    /// <summary>A file that takes so much more than its pages, and an eighth more, has space allocated between them.</summary>
    private const long LeastGaps = 256 << 10;

    private readonly CacheFiles _cache;
    private readonly CachePage _page;
    private readonly LocalFiles _files;
    private readonly DiskBudget _budget;
    private readonly LogFacts _facts;
    private readonly MapSweep _sweep;
    private readonly Func<ulong> _readPoint;
    private readonly ILogger _logger;
    private readonly Thread _thread;
    private readonly byte[] _chunk = new byte[PageMap.ChunkLength];
    private readonly List<ulong> _chunks = [];  // youth, index of the file, chunk
    private int _next = -1;                     // in the list; -1: it is to be made
    private volatile bool _stopping;
    private long _taken;
    private long _moved;
    private long _lookedAt = Never;
    private long _lookMs;
    private long _budgetedAt = Never;
    private long _budgetedRoom;

    /// <param name="cache">Shared with pgshim.</param>
    /// <param name="files">What there is.</param>
    /// <param name="budget">How much of it there may be.</param>
    /// <param name="facts">What the log says of pages that may go.</param>
    /// <param name="readPoint">Every group is read there or later from now on.</param>
    /// <param name="logger">Told of what nobody expects.</param>
    public Evictor(CacheFiles cache, LocalFiles files, DiskBudget budget, LogFacts facts, Func<ulong> readPoint, ILogger logger)
    {
        (_cache, _page, _files, _budget, _facts, _readPoint, _logger) = (cache, cache.Page, files, budget, facts, readPoint, logger);
        _sweep = new MapSweep(cache.Map);
        _thread = new Thread(Run) { Name = "evictor", IsBackground = true };
    }

    /// <summary>Pages of earlier lives: they go first.</summary>
    public LeftPages? Left { get; init; }

    /// <summary>PostgreSQL's own log: what is more than its share goes before any page.</summary>
    public required LocalLog Log { get; init; }

    /// <summary>End of the WAL that is on a write quorum; on a replica, that is replayed.</summary>
    public required Func<Lsn> Handled { get; init; }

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
        _page.SetOldestRunning(_facts.OldestRunning);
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

                _page.SetOldestRunning(_facts.OldestRunning);
                _sweep.RunIfDue(_cache.Map.Writes + Evicted, _readPoint, _facts.FinishedAt);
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
        ulong readPoint = _readPoint();
        _facts.BeginLook();
        var wasDeferred = Deferred.Snapshot(); // first, or a file that is created in between would be in neither
        _files.Look();
        if (_files.IsComplete)
        {
            _facts.ForgetMissing(rel => _files.Seen.Contains(rel) || wasDeferred(rel) || IsMapped(rel), readPoint);
        }

        Spilled.ForgetMissing(_files.Root);

        long chunks = _cache.Map.Scan().LongCount(entry => entry.Number != MapEntry.OfFile && entry.Stored != 0);
        _budget.FitMap(_files.Allocated, (double)chunks / _page.MostEntries);

        // What was taken during the look may be in it or not: it is counted.
        long taken = Math.Max(0, before - _page.Room);
        _budgetedRoom = _budget.RoomFor(_files.Allocated);
        _page.AddRoom(_budgetedRoom - taken - _page.Room);
        _page.SetLow(_budget.Low);
        _budgetedAt = _lookedAt = Environment.TickCount64;
        _lookMs = (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    /// <summary>A file that was deleted from outside is still in the map, and comes back at its next use.</summary>
    private bool IsMapped(RelFileLocator rel) =>
        _cache.Map.Look(FileId.Of(RelPath.RelationFile(_cache.Version, rel, Fork.Main)), MapEntry.OfFile).Serial != 0;

    /// <summary>Evicts what was not used for longest until so many bytes are free, or nothing more can go.</summary>
    /// <returns>Bytes freed.</returns>
    private long Evict(long wanted)
    {
        // The reserve is for the log too; when half of it has gone, pages alone do not help.
        long freed = Log.Free(wanted, _page.Room < -_budget.Low ? 0 : LogOnDisk.Most(_budget.Size), evenOfSlots: false);
        if (freed < wanted && Left?.Free(wanted - freed) is { } left)
        {
            _page.AddRoom(left);
            freed += left;
        }

        if (freed < wanted && _next < 0)
        {
            freed += FindChunks();
        }

        ChunkEviction? eviction = null;
        ulong durable = Math.Max(_readPoint(), Handled().Value);
        try
        {
            for (int opened = -1; freed < wanted && _next < _chunks.Count && !_stopping; _next++)
            {
                ulong found = _chunks[_next];
                int index = (int)(found >> ChunkBits & uint.MaxValue);
                uint chunk = (uint)(found & ((1 << ChunkBits) - 1));
                var file = _files.Relations[index];
                if (Youth(file, _cache.Map.Look(file.Id, chunk)) > (int)(found >> (32 + ChunkBits)))
                {
                    continue; // used since
                }

                if (index != opened)
                {
                    eviction?.Dispose();
                    eviction = ChunkEviction.Open(_cache, file);
                    opened = index;
                }

                long bytes = (file.Temporary is null ? eviction?.Evict(chunk, durable) : eviction?.Spill(chunk, Spilled, _chunk)) ?? 0;
                _page.AddRoom(bytes);
                Evicted += bytes / PageRedo.PageSize;
                freed += bytes;
            }
        }
        finally
        {
            eviction?.Dispose();
        }

        return freed;
    }

    /// <summary>Once after each look at the files, when room is short: lists the chunks that take space and may go, the oldest first.</summary>
    /// <returns>Bytes freed between them.</returns>
    private long FindChunks()
    {
        long began = Stopwatch.GetTimestamp(), freed = 0;
        ulong readPoint = _readPoint();
        var indexes = new Dictionary<FileId, int>();
        foreach (var (i, file) in _files.Relations.Index().Where(f => f.Item.Temporary is not null || _facts.Holds(f.Item.First.Rel, readPoint)))
        {
            indexes[file.Id] = i;
        }

        long[] stored = new long[_files.Relations.Count];
        foreach (var entry in _cache.Map.Scan())
        {
            if (entry is { Number: < 1 << ChunkBits, Stored: not 0 } && indexes.TryGetValue(entry.File, out int i))
            {
                stored[i] += BitOperations.PopCount(entry.Stored) * (long)PageRedo.PageSize;
                _chunks.Add((ulong)Youth(_files.Relations[i], entry) << (32 + ChunkBits) | (ulong)i << ChunkBits | entry.Number);
            }
        }

        foreach (int i in indexes.Values.Where(i => _files.Relations[i].Allocated - stored[i] >= Math.Max(LeastGaps, stored[i] / 8)))
        {
            using var eviction = ChunkEviction.Open(_cache, _files.Relations[i]);
            freed += eviction?.FreeGaps() ?? 0;
        }

        _page.AddRoom(freed);
        _chunks.Sort();
        _next = 0;
        _lookMs += (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        return freed;
    }

    /// <summary>Who has least goes first: the outdated bytes of dropped pages before any page.</summary>
    private int Youth(in LocalFiles.RelationFile file, in MapEntry entry) =>
        entry.PagesAbove(PageSum.Zeros) == 0 ? 0 : Oldest - Age(entry.Used) + (file.Temporary is null ? 0 : TicksOfCache);

    /// <summary>How long a chunk was not used, in ticks.</summary>
    private int Age(uint used)
    {
        uint tick = used >> 8, times = used & 255;
        if (times == 0)
        {
            return Oldest;
        }

        int age = (int)((_page.Tick - tick) & (CachePage.TickCircle - 1));
        return times >= OftenUsed ? Math.Clamp(age - TicksOfCache, 0, Oldest) : Math.Min(age, Oldest);
    }
}
