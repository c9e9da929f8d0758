using Redoubt.Processes;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Nodes;

/// <summary>What all tenants of a storage process share: the disk, the caches and the scheduler (docs/decisions/0260).</summary>
internal sealed class StorageNode : IDisposable
{
    /// <summary>Roughly how much memory is freed when an idle segment parks.</summary>
    private const long ParkedBytes = 2 << 20;

    private readonly FileStream _lockFile;
    private readonly FileIdentity? _lockIdentity;
    private readonly MemoryReturn? _memory;
    private readonly MemoryRelease? _garbage;
    private DiskState _loggedState;
    private int _parked;

    /// <exception cref="LogFormatException">Another process uses the data directory.</exception>
    public StorageNode(NodeOptions options, NodeMetrics metrics, ILogger logger)
    {
        (Options, Metrics, Logger) = (options, metrics, logger);
        Directory.CreateDirectory(options.DataDir);
        _lockFile = Lock(options.DataDir);
        _lockIdentity = FileIdentity.Of(_lockFile.Name);
        Ballast = new Ballast(options.DataDir, options.Time);
        Ballast.Open();
        Space = new DiskSpace(options) { Ballast = Ballast, MergedStores = options.IsShared ? options.ActiveSegments : null };
        RocksThreads.Start(Scheduler.BackgroundNice);

        // Connections may have five eighths of the descriptors (PortLimits), and the scrub opens a store's tables a second time.
        int openFiles = Math.Clamp(Descriptors.Limit / 8 / options.ActiveSegments, 128, 4096);
        Cache = new RocksCache(options.BlockCacheBytes)
        {
            OpenFiles = openFiles,
            CountsHits = options.CountsCacheHits,
            ReadAhead = new ReadAhead(options.DataDir),
        };
        DiskWaits = new DiskWaits(Cache.ReadAhead);
        Hot = new HotPages(options.BlockCacheBytes / 2, Cache.Yield);
        BranchBuffers = new WriteBuffers(BranchSpace.AllWriteBufferBytes);
        TenantBuffers = new WriteBuffers(TenantSpace.AllWriteBufferBytes);
        _memory = options.ReturnsMemory
            ? new MemoryReturn(options.Time, static () => Environment.CpuUsage.TotalTime, static () => Environment.WorkingSet)
            : null;
        _garbage = options.ReturnsMemory ? new MemoryRelease() : null;
        Scheduler = new Scheduler(options, logger) { Roots = { BeforeUpkeep = ReportDisk, AfterUpkeep = EndRound } };
    }

    public NodeOptions Options { get; }

    public NodeMetrics Metrics { get; }

    public ILogger Logger { get; }

    /// <summary>The file system of the data directory.</summary>
    public DiskSpace Space { get; }

    public Ballast Ballast { get; }

    public RocksCache Cache { get; }

    public HotPages Hot { get; }

    public DiskWaits DiskWaits { get; }

    /// <summary>The memory limit for the write buffers of all branches.</summary>
    public WriteBuffers BranchBuffers { get; }

    /// <summary>The memory limit for the write buffers of all tenants' roots in a pool.</summary>
    public WriteBuffers TenantBuffers { get; }

    public Scheduler Scheduler { get; }

    /// <summary>True when the data directory was emptied, deleted or replaced, and so is not locked any more.</summary>
    public bool HasLostLock => _lockIdentity?.IsGoneFrom(_lockFile.Name) == true;

    /// <summary>Releases the data directory's lock. All tenants must have closed.</summary>
    public void Dispose()
    {
        Scheduler.Dispose();
        BranchBuffers.Dispose();
        TenantBuffers.Dispose();
        Cache.Dispose();
        Ballast.Dispose();
        _lockFile.Dispose();
    }

    private static FileStream Lock(string folder)
    {
        try
        {
            return new FileStream(Path.Combine(folder, "lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e)
        {
            throw new LogFormatException(
                $"data directory {folder} is in use by another process ({e.Message}); stop that one or use another REDOUBT_DATA_DIR.");
        }
    }

    private void ReportDisk()
    {
        var space = Space.Room;
        Metrics.Disk(space);
        if (space.State != _loggedState)
        {
            _loggedState = space.State;
            Logger.DiskChanged(space.State == DiskState.Ample ? "the volume has free space again" : space.Message);
        }
    }

    private void FreeBuffers() => Scheduler.Roots.ForEach(static root => root.Segments.ForEach(static segment => segment.ReleaseMemory()));

    private void EndRound()
    {
        Space.RefillBallast();
        var roots = Scheduler.Roots;
        if (roots.Volumes.All(static root => root.Budget.IsQuiet))
        {
            Scheduler.Pauses.BeginIfDue(hasWriter: !roots.Volumes.All(static root => root.Budget.IsIdle));
            _garbage?.RunIfQuiet(Options.IsShared ? null : FreeBuffers);
        }

        int parked = roots.Volumes.Sum(static root => root.Segments.Count(static segment => segment.Store.IsParked));
        _memory?.NoteFreed(Math.Max(0, parked - _parked) * ParkedBytes);
        _parked = parked;
        _memory?.Round(
            isBusy: roots.Volumes.Any(static root => root.Budget.Slowdown > 1 || root.Budget.MustFreeSpace),
            FreeBuffers,
            ProcessMemory.Release);
    }
}
