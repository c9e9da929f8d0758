using Grpc.Core;
using Redoubt.Archive.Stores;
using Redoubt.Processes;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Hosting;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Load;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Upgrades;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>What a storage process has once: its data directory, caches and peers, its root volume and the root's branches.</summary>
internal sealed class SegmentHost : IDisposable
{
    private static readonly TimeSpan RehearseWhileIdle = TimeSpan.FromHours(1);
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(10);
    private readonly VolumeOptions _options;
    private readonly ILogger _logger;
    private readonly StorageMetrics _metrics;
    private readonly FileStream _lockFile;
    private readonly Ballast _ballast;
    private readonly PeerSet _peers;
    private readonly Peer _self;
    private readonly RocksCache _cache;
    private readonly VolumeWorkers _workers;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _tasks = [];
    private readonly IObjectStore? _archive;
    private readonly MemoryReturn? _memory;
    private DiskState _saidState;

    /// <exception cref="LogFormatException">The data directory is in use, foreign, damaged or of a newer format.</exception>
    public SegmentHost(VolumeOptions options, RestoreSource? source, StorageMetrics metrics, DrillState drills, ILogger logger)
    {
        _options = options;
        _logger = logger;
        _metrics = metrics;
        Drills = drills;
        Directory.CreateDirectory(options.DataDir);
        _lockFile = Lock(options.DataDir);
        _ballast = new Ballast(options.DataDir, options.Time);
        _ballast.Open();
        Disk = new DiskSpace(options) { Ballast = _ballast };
        Budget = new WorkBudget(options, options.Time, Disk);
        _peers = new PeerSet(options, drills, Budget);
        _self = new Peer(options.Index, options.Tenant.Segments[options.Index], options.Tenant.Tls, drills, Budget);
        var (archive, store) = (options.Tenant.Archive ?? options.Tenant.RepairArchive)?.Open(options.Volume, drills) ?? default;
        _archive = store;
        RocksThreads.Start(VolumeWorkers.BackgroundNice);

        // Connections may have five eighths of the descriptors (PortLimits), and the scrub opens a store's tables a second time.
        _cache = new RocksCache(options.Node.BlockCacheBytes) { OpenFiles = Math.Clamp(Descriptors.Limit / 8 / options.Shape.Groups, 128, 4096) };
        _memory = options.Node.ReturnsMemory
            ? new MemoryReturn(options.Time, static () => Environment.CpuUsage.TotalTime, static () => Environment.WorkingSet)
            : null;
        _workers = new VolumeWorkers(options, Budget, logger, forBranches: false) { BeforeUpkeep = ReportDisk, AfterUpkeep = EndRound };
        var parts = new VolumeParts
        {
            Options = options,
            Window = options.Tenant.HistoryWindow > TimeSpan.Zero ? new Window.HistoryWindow(options, Disk, new(options, Disk)) : null,
            Cache = _cache,
            Hot = new HotPages(options.Node.BlockCacheBytes / 2, _cache.Yield),
            WriteBufferBytes = NodeOptions.WriteBufferBytes,
            Metrics = metrics,
            Peers = _peers,
            Snapshots = new SnapshotMaker(options.Volume, options.Shape, Copies, options.Time),
            Space = Disk,
            Disk = new RealDisk(_ballast),
            Drills = drills,
            Trust = new DiskTrust(options, options.Time),
            Budget = Budget,
            Logger = logger,
            Source = source,
            Archive = options.Tenant.Archive is null ? null : archive,
            FindBackup = () => archive,
        };
        try
        {
            for (int group = 0; group < options.Shape.Groups; group++)
            {
                if (SegmentUpgrade.Run(RealDisk.Instance, Path.Combine(options.DataDir, $"group-{group}"), options.Volume))
                {
                    logger.Upgraded(group, SegmentUpgrade.From);
                }
            }

            Root = new VolumeHost(parts, _workers);
        }
        catch
        {
            _cache.Dispose();
            _peers.Dispose();
            _ballast.Dispose();
            _lockFile.Dispose();
            throw;
        }

        Branches = new BranchHost(Root, Copies);
        Load = new LoadStore(options, Branches.Catalog);
        LoadKeeper = new LoadKeeper(Load, Branches.Catalog, _peers, Budget, options.Time, logger);
        metrics.Branches(() => Branches.Report);
        metrics.Shards(() => (Root.Segments[0].Core.Ledger.ReportShards(), Root.Segments[0].State().Hydrating
            || Branches.Members.Incomplete > 0 || Root.Segments[0].Core.Ledger.PinIndex.Lacking.Count > 0));
        Disk.RefillBallast();
    }

    public DrillState Drills { get; }

    /// <inheritdoc cref="Protocol.V1.SegmentState.Run"/>
    public ulong Run { get; } = (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>The root's, which also says whether the process is idle.</summary>
    public WorkBudget Budget { get; }

    /// <summary>The file system of the data directory.</summary>
    public DiskSpace Disk { get; }

    /// <summary>The cluster's volume.</summary>
    public VolumeHost Root { get; }

    /// <summary>The root's threads.</summary>
    public VolumeWorkers Workers => _workers;

    public BranchHost Branches { get; }

    /// <summary>The load histories of the root and its branches.</summary>
    public LoadStore Load { get; }

    public LoadKeeper LoadKeeper { get; }

    /// <summary>The root, and the branches that are open now. They may close at any time.</summary>
    public List<VolumeHost> Volumes => [Root, .. Branches.Open.All.Select(b => b.Volume).OfType<VolumeHost>()];

    /// <summary>The root's.</summary>
    public List<Segment> Segments => Root.Segments;

    /// <summary>The root's.</summary>
    public SnapshotMaker Snapshots => Root.Snapshots;

    /// <summary>All copies by index, this one included.</summary>
    public IReadOnlyList<Peer> Copies => [.. _peers.All.Append(_self).OrderBy(p => p.Index)];

    public string Name => _options.Name;

    public string Zone => _options.Node.Zone;

    public int Index => _options.Index;

    /// <summary>Starts background work.</summary>
    public void Start()
    {
        Root.Start();
        _tasks.Add(Branches.RunAsync(_stopping.Token));
        if (_options.Tenant.IssuerFile is { } file)
        {
            _tasks.Add(Task.Run(() => HostedIssuer.RunAsync(_options, file, _peers.All.Append(_self), Budget, _logger, _stopping.Token)));
        }

        _tasks.Add(Task.Run(() => LoadKeeper.RunAsync(_stopping.Token)));
        _tasks.Add(Task.Run(RehearseSnapshotAsync));
    }

    /// <summary>Holds the root or one of its branches open.</summary>
    /// <exception cref="UnknownSegmentException">It is neither.</exception>
    /// <exception cref="BranchGoneException">The branch is gone, or hidden from this kind of use.</exception>
    /// <exception cref="SegmentNotReadyException">The branch cannot be opened now.</exception>
    public async ValueTask<VolumeLease> UseAsync(string volume, VolumeUse use, CancellationToken cancellation) => volume == Root.Id
        ? new VolumeLease(Root)
        : await Branches.UseAsync(volume, use, cancellation).ConfigureAwait(false) ?? throw new UnknownSegmentException(
            $"{Name} holds volume {Root.Id}, groups 0 to {Segments.Count - 1}, and its branches; asked for volume '{volume}'");

    /// <summary>Breaks all writers' streams.</summary>
    public void DropStreams() => Volumes.ForEach(v => v.DropWriters());

    public void Dispose()
    {
        if (_stopping.IsCancellationRequested)
        {
            return;
        }

        _stopping.Cancel();

        // The root's tasks first, because a branch may wait for its hydration. Its segments close after their children.
        Root.StopAsync(StopPatience).GetAwaiter().GetResult();
        Branches.Dispose();
        try
        {
            Task.WaitAll([.. _tasks], StopPatience);
        }
        catch (AggregateException)
        {
            // Cancelled work.
        }

        _workers.Dispose();
        Root.Dispose();
        _cache.Dispose();
        _peers.Dispose();
        _self.Dispose();
        _archive?.Dispose();
        _ballast.Dispose();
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
            throw new LogFormatException($"data directory {folder} is in use by another process ({e.Message}); stop that one or use another REDOUBT_DATA_DIR.");
        }
    }

    /// <summary>Once, when the processes that start together have started, and one after the other.</summary>
    private async Task RehearseSnapshotAsync()
    {
        var pause = _options.Node.RehearseAfter * (1 + (_options.Index / (double)_options.Shape.Copies));
        for (bool isDone = false; !isDone;)
        {
            await Budget.PauseAsync(pause, RehearseWhileIdle, _stopping.Token).ConfigureAwait(false);
            try
            {
                Segments[0].RehearsePin();
                await Snapshots.RehearseAsync(_stopping.Token).ConfigureAwait(false);
                isDone = true;

                // How questions come in and answers go out. Without a name none is made.
                _ = await _self.Snapshots.ListAsync(new ListSnapshotsRequest { Volume = _options.Volume }, cancellationToken: _stopping.Token).ResponseAsync.ConfigureAwait(false);
                _ = await _self.Snapshots.CreateAsync(new CreateSnapshotRequest { Volume = _options.Volume }, cancellationToken: _stopping.Token).ResponseAsync.ConfigureAwait(false);
            }
            catch (Exception e) when (e is SnapshotException or SegmentNotReadyException or EpochRefusedException or HorizonException or RpcException)
            {
                // The volume is not in use yet, or this copy not whole.
            }
        }
    }

    private void ReportDisk(VolumeHost root)
    {
        var room = Disk.Room;
        _metrics.Disk(room);
        if (room.State != _saidState)
        {
            _saidState = room.State;
            _logger.DiskChanged(room.State == DiskState.Ample ? "the volume has free space again" : room.Message);
        }
    }

    private void EndRound(VolumeHost root)
    {
        Disk.RefillBallast();
        Branches.ShortenWindows();
        if (Budget.MustFreeSpace || Segments.Exists(static s => s.HasWork) || Branches.HasWork)
        {
            Budget.Wake();
        }
        else
        {
            Budget.BeginIdleIfDue();
        }

        _memory?.Round(
            isBusy: Budget.Slowdown > 1 || Budget.MustFreeSpace,
            () => root.Segments.ForEach(static s => s.ReleaseMemory()),
            ProcessMemory.Release);
        _peers.CloseUnused();
        _self.CloseIfUnused();
    }
}
