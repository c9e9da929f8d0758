using Redoubt.Compute.Configuration;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>The local disk as a cache, for one life of PostgreSQL: what it shares with pgshim, and who evicts.</summary>
internal sealed class LocalCache : IDisposable
{
    /// <summary>Scans are read ahead by this share of the cache at most: what comes too early is evicted before it is read.</summary>
    private const int AheadShare = 32;

    /// <summary>A wake has nothing to warm, and measuring many files would take a core from its first client.</summary>
    private static readonly TimeSpan WakeTime = TimeSpan.FromSeconds(1);

    private readonly LocalLog _log;
    private readonly Evictor _evictor;
    private readonly Writeback _writeback;
    private readonly LogFacts _facts;
    private readonly Func<ulong> _readPoint;
    private readonly DiskBudget _budget;
    private readonly SpilledFiles _spilled;
    private readonly CacheFiles _shared;
    private readonly long _prefetchBytes;

    /// <summary>Begins: the data directory is made, and PostgreSQL does not run yet. `write` has it write a checkpoint once it runs. `left` is a primary's; `logHandled` is as <see cref="LocalLog"/> takes it.</summary>
    public LocalCache(CacheSetup files, ComputeOptions options, LogFacts facts, LeftPages? left, SpilledFiles spilled, Func<int, ulong> readPoint, Func<Lsn> logHandled, Func<Task> write, ILogger logger)
    {
        _budget = files.Budget;
        _spilled = spilled;
        _facts = facts;
        _readPoint = () => Enumerable.Range(0, options.Shape.Groups).Min(readPoint);
        KeepsPages = options.KeepsPages;
        Page = new CachePage(files.CachePage) { MostEntries = (uint)Math.Min(files.MapBytes / MapEntry.Size, int.MaxValue) };
        Locks = new FileLocks(files.Locks);
        Deferred = new DeferredFiles(options.PgData, options.PgVersion, files.Owner, Locks, files.Map);
        _shared = new CacheFiles(options.PgData, options.PgVersion, Page, Locks, files.Map) { Deferred = Deferred };
        _prefetchBytes = (long)options.CacheSizeMb << 20;
        IsStorageRemote = !options.Segments.All(segment => segment.Address.IsLoopback);
        _log = new LocalLog(options.PgData, Page, Locks, facts, logHandled) { IgnoresSlots = files.IsDecoded };
        var local = new LocalFiles(options.PgData);
        _evictor = new Evictor(_shared, local, _budget, facts, _readPoint, logger)
        {
            Deferred = Deferred,
            FirstLookAfter = files.IsWake ? WakeTime : TimeSpan.Zero,
            Handled = logHandled,
            Left = left,
            Log = _log,
            Spilled = spilled,
            Write = write,
        };
        _evictor.Start();
        _writeback = new Writeback(_shared, files.FileCache, KeepsPages);
    }

    /// <summary>Of its disk.</summary>
    public CachePage Page { get; }

    /// <summary>Of its files.</summary>
    public FileLocks Locks { get; }

    public DeferredFiles Deferred { get; }

    public LocalLog Log => _log;

    /// <summary>Pages that PostgreSQL has read from files, wherever they came from.</summary>
    public ulong Reads => Page.Reads;

    /// <summary>Pages evicted.</summary>
    public long Evicted => _evictor.Evicted;

    /// <summary>Where pages of temporary files go.</summary>
    public SpilledFiles SpilledFiles => _spilled;

    /// <summary>Bytes of temporary files that storage keeps.</summary>
    public long Spilled => _spilled.Bytes;

    /// <summary>Bytes on the disk, and how many there may be.</summary>
    public (long Used, long Size) Disk => (_evictor.Allocated, _budget.Size);

    /// <inheritdoc cref="CacheFiles.Marks"/>
    public IPageMarks? Marks
    {
        get => _shared.Marks;
        set => _shared.Marks = value;
    }

    /// <summary>True once the files have been measured; until then there is no spare room.</summary>
    public bool IsMeasured => _evictor.HasLooked;

    /// <summary>True while more pages can come without any being evicted.</summary>
    public bool HasSpareRoom
    {
        get
        {
            if (!_shared.TryEnter())
            {
                return false;
            }

            long room = Page.Room;
            _shared.Exit();
            return room > 2 * _budget.High;
        }
    }

    /// <summary>False where every page is dropped that may be.</summary>
    public bool KeepsPages { get; }

    /// <summary>True while a page that may never be read again displaces none, neither in space nor in the disk's time.</summary>
    public bool TakesAnyPage => !_writeback.IsSaturated && HasSpareRoom;

    /// <summary>The map's counts of pages; null once the cache is closed.</summary>
    public (long Dropped, long Damaged, long Lost)? Counts
    {
        get
        {
            if (!_shared.TryEnter())
            {
                return null;
            }

            var counts = (_shared.Map.Dropped, _shared.Map.Damaged, _shared.Map.Lost);
            _shared.Exit();
            return counts;
        }
    }

    /// <summary>From which LSN on storage has a page's file: 0 if from every read point on, null if the WAL does not describe it.</summary>
    public ulong? LoggedSince(in PageKey key)
    {
        // Only an unlogged relation has an init fork, and it is written once.
        ulong? since = key.IsSlru || key.Fork == Fork.Init ? 0 : _facts.LoggedFrom(key.Rel);
        return since > 0 && since <= _readPoint() ? 0 : since;
    }

    /// <summary>Takes room for a file that the agent writes, unless there is none or the cache is closed.</summary>
    /// <param name="bytes">Much less than the reserve, which covers them until pages are evicted.</param>
    public bool TryTakeRoom(int bytes)
    {
        if (!_shared.TryEnter())
        {
            return false;
        }

        bool hasRoom = Page.Room > 0;
        Page.TakeRoom(hasRoom ? bytes : 0); // either way it wakes the evictor when room is short
        _shared.Exit();
        return hasRoom;
    }

    /// <summary>For one thread that puts pages into the files. It may outlive the cache, and then does nothing.</summary>
    public HoleFiller NewFiller(PageFetcher fetcher) => new(_shared, fetcher);

    /// <summary>For the misses of this life.</summary>
    public Admission NewAdmission() => new(_budget.Size, () => TakesAnyPage);

    /// <summary>False where prefetching is turned off.</summary>
    public bool Prefetches => _prefetchBytes != 0;

    /// <summary>False if all of storage runs on this machine's cores, as in a local cluster.</summary>
    public bool IsStorageRemote { get; }

    /// <summary>Pages that scans may be read ahead.</summary>
    public int MostAhead => (int)(Math.Min(_prefetchBytes, _budget.Size / AheadShare) / PageRedo.PageSize);

    /// <summary>Nothing comes or goes any more: PostgreSQL has ended cleanly, and the next life goes on with what is here.</summary>
    /// <param name="logBegan">Where the log in its files began.</param>
    /// <returns>Where that begins now.</returns>
    public Lsn Leave(Lsn logBegan)
    {
        _writeback.Dispose();
        _shared.Close();
        _evictor.Dispose();
        return _log.Tidy(logBegan);
    }

    public void Dispose()
    {
        _writeback.Dispose();
        _shared.Close();
        _evictor.Dispose();
        Deferred.Dispose();
        Locks.Dispose();
        Page.Dispose();
    }
}
