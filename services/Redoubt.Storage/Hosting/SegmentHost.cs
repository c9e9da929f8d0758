using Grpc.Core;
using Redoubt.Archive.Stores;
using Redoubt.Processes;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Upgrades;

namespace Redoubt.Storage.Hosting;

/// <summary>All segments of one process, and their background work: one applying thread, one that applies what reads wait for, one for upkeep and scrub, gossip.</summary>
internal sealed class SegmentHost : IDisposable
{
    private static readonly TimeSpan UpkeepEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UpkeepWhenTight = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RehearseWhileIdle = TimeSpan.FromHours(1);
    private const int BackgroundNice = 10;
    private const ulong GatherBytes = 4 << 20;
    private const int ManyHotPages = 1000;
    private readonly StorageOptions _options;
    private readonly ILogger _logger;
    private readonly StorageMetrics _metrics;
    private readonly FileStream _lockFile;
    private readonly Ballast _ballast;
    private readonly PeerSet _peers;
    private readonly Peer _self;
    private readonly RocksCache _cache;
    private readonly CancellationTokenSource _stopping = new();
    private readonly AutoResetEvent _work = new(false);
    private readonly AutoResetEvent _awaited = new(false);
    private readonly AutoResetEvent _hurried = new(false);
    private readonly Takeover _takeover;
    private readonly List<Task> _tasks = [];
    private readonly IObjectStore? _archive;
    private readonly Thread _applier;
    private readonly Thread _hurrier;
    private readonly Thread _upkeep;

    /// <exception cref="LogFormatException">The data directory is in use, foreign, damaged or of a newer format.</exception>
    public SegmentHost(StorageOptions options, RestoreSource? source, StorageMetrics metrics, DrillState drills, ILogger logger)
    {
        _options = options;
        _logger = logger;
        _metrics = metrics;
        _takeover = new Takeover(options.Time);
        Idleness = new Idleness(options.Time, options.IdleAfter);
        Drills = drills;
        Directory.CreateDirectory(options.DataDir);
        _lockFile = Lock(options.DataDir);
        _ballast = new Ballast(options.DataDir, options.Time);
        _ballast.Open();
        Disk = new DiskSpace(options) { Ballast = _ballast };
        Spills = new SpillFiles(options.DataDir, Disk);
        WorkingSets = new WorkingSetFiles(options.DataDir);
        var trust = new DiskTrust(options, options.Time);
        _peers = new PeerSet(options, drills, Idleness);
        _self = new Peer(options.Index, options.Segments[options.Index], options.Tls, drills, Idleness);
        Snapshots = new SnapshotMaker(options.Volume, options.Shape, [.. _peers.All.Append(_self).OrderBy(p => p.Index)], options.Time);
        var (archive, store) = options.Archive?.Open(options.Volume, drills) ?? default;
        _archive = store;
        RocksThreads.Start(BackgroundNice);

        // Connections may have five eighths of the descriptors (PortLimits), and the scrub opens a store's tables a second time.
        _cache = new RocksCache(options.BlockCacheBytes) { OpenFiles = Math.Clamp(Descriptors.Limit / 8 / options.Shape.Groups, 128, 4096) };
        var hot = new HotPages(options.BlockCacheBytes / 2, _cache.Yield);
        try
        {
            for (int group = 0; group < options.Shape.Groups; group++)
            {
                string folder = Path.Combine(options.DataDir, $"group-{group}");
                if (SegmentUpgrade.Run(RealDisk.Instance, folder, options.Volume))
                {
                    logger.Upgraded(group, SegmentUpgrade.From);
                }

                Segments.Add(new Segment(options, group, _cache, metrics, _peers, source, Disk, drills, trust, _takeover, Idleness, Kick, Hurry, logger, archive, Snapshots, hot));
            }
        }
        catch
        {
            Segments.ForEach(s => s.Dispose());
            _cache.Dispose();
            _peers.Dispose();
            _ballast.Dispose();
            _lockFile.Dispose();
            throw;
        }

        Disk.RefillBallast();
        _applier = new Thread(() => KeepRunning("apply", Apply)) { Name = "apply", IsBackground = true };
        _hurrier = new Thread(() => KeepRunning("apply for reads", ApplyAwaited)) { Name = "apply-awaited", IsBackground = true };
        _upkeep = new Thread(() => KeepRunning("upkeep", Upkeep)) { Name = "upkeep", IsBackground = true };
    }

    public DrillState Drills { get; }

    public Idleness Idleness { get; }

    /// <summary>Room for all of them.</summary>
    public DiskSpace Disk { get; }

    /// <summary>Of the computes' temporary files.</summary>
    public SpillFiles Spills { get; }

    /// <summary>The lists from which computes warm their caches.</summary>
    public WorkingSetFiles WorkingSets { get; }

    public List<Segment> Segments { get; } = [];

    /// <summary>Snapshots of the volume.</summary>
    public SnapshotMaker Snapshots { get; }

    public string Name => _options.Name;

    public string Zone => _options.Zone;

    public int Index => _options.Index;

    /// <summary>How long the applying threads wait when nobody wakes them.</summary>
    private TimeSpan RetryEvery => Idleness.IsIdle ? _options.IdleUpkeepEvery : UpkeepEvery;

    /// <summary>Starts background work.</summary>
    public void Start()
    {
        _applier.Start();
        _hurrier.Start();
        foreach (var segment in Segments)
        {
            _tasks.Add(Task.Run(() => segment.RunGossipAsync(_stopping.Token)));
            _tasks.Add(Task.Run(() => segment.RunPinSyncAsync(_stopping.Token)));
            _tasks.Add(OnThread(() => segment.RunHydration(BackgroundNice, _stopping.Token)));
            if (segment.Archive is { } archive)
            {
                _tasks.Add(Task.Run(() => archive.RunLogAsync(Segments[0].ReadSystemIdentifier, _stopping.Token)));
                _tasks.Add(OnThread(() => archive.RunBases(BackgroundNice, _stopping.Token)));
            }
        }

        if (_options.IssuerFile is { } file)
        {
            _tasks.Add(Task.Run(() => HostedIssuer.RunAsync(_options, file, _peers.All.Append(_self), Idleness, _logger, _stopping.Token)));
        }

        _tasks.Add(Task.Run(RehearseSnapshotAsync));
        _upkeep.Start();
    }

    /// <summary>The segment that a request names.</summary>
    /// <exception cref="UnknownSegmentException">Another volume's, or a group that this volume does not have.</exception>
    public Segment Find(SegmentId? id)
    {
        if (id is null || id.Volume != _options.Volume || id.Group >= (uint)Segments.Count)
        {
            throw new UnknownSegmentException(
                $"{_options.Name} holds volume {_options.Volume}, groups 0 to {Segments.Count - 1}; asked for volume '{id?.Volume}' group {id?.Group}");
        }

        return Segments[(int)id.Group];
    }

    /// <exception cref="UnknownSegmentException">Another volume's.</exception>
    public void RequireVolume(string volume) => _ = Find(new SegmentId { Volume = volume });

    /// <summary>Breaks all writers' streams.</summary>
    public void DropStreams() => Segments.ForEach(s => s.DropSessions());

    public void Dispose()
    {
        _stopping.Cancel();
        Hurry();
        try
        {
            Task.WaitAll([.. _tasks], TimeSpan.FromSeconds(10));
        }
        catch (AggregateException)
        {
            // Cancelled work.
        }

        foreach (var thread in new[] { _applier, _hurrier, _upkeep })
        {
            if (thread.IsAlive)
            {
                thread.Join();
            }
        }

        Segments.ForEach(s => s.Dispose());
        _cache.Dispose();
        _peers.Dispose();
        _self.Dispose();
        _archive?.Dispose();
        Spills.Dispose();
        _ballast.Dispose();
        _lockFile.Dispose();
    }

    private static Task OnThread(Action work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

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
        var pause = _options.RehearseAfter * (1 + (_options.Index / (double)_options.Shape.Copies));
        for (bool isDone = false; !isDone;)
        {
            await Idleness.PauseAsync(pause, RehearseWhileIdle, _stopping.Token).ConfigureAwait(false);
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

    /// <summary>There is log to apply.</summary>
    private void Kick()
    {
        _work.Set();
        if (Segments.Exists(static s => s.IsApplyAwaited))
        {
            _hurried.Set();
        }

        // Enough has gathered: with twice as much the writer would wait, for a thread that sleeps.
        if (Segments.Exists(static s => s.ApplyLag >= GatherBytes))
        {
            _awaited.Set();
        }
    }

    /// <summary>A read waits for it.</summary>
    private void Hurry()
    {
        Idleness.End();
        _awaited.Set();
        _hurried.Set();
        _work.Set();
    }

    /// <summary>Work that everything depends on does not end because a turn of it failed: that is said, and a second later it goes on.</summary>
    private void KeepRunning(string name, Action work)
    {
        do
        {
            try
            {
                work();
            }
            catch (Exception e)
            {
                _logger.ThreadFailed(name, e);
            }
        }
        while (!_stopping.Token.WaitHandle.WaitOne(UpkeepEvery));
    }

    private void Apply()
    {
        NativeIo.SetThreadNice(BackgroundNice);
        while (!_stopping.IsCancellationRequested)
        {
            if (_work.WaitOne(RetryEvery) && !_stopping.IsCancellationRequested && Segments.All(s => s.ApplyLag < GatherBytes && !s.IsApplyAwaited))
            {
                // A little log at a time costs as much as a lot: let it gather, unless a read waits.
                _awaited.WaitOne(_options.GatherFor);
            }

            bool more = true;
            while (more && !_stopping.IsCancellationRequested)
            {
                more = false;
                foreach (var segment in Segments)
                {
                    more |= segment.ApplySome(inBackground: true);
                }

                foreach (var segment in Segments.Where(s => !s.IsApplyAwaited && !_takeover.IsUnderWay))
                {
                    if (!more || segment.HotPages > ManyHotPages)
                    {
                        // Under load pages get hot together, by the thousand: while there is log, applying it comes first.
                        more |= segment.CoalesceSome(more ? 1 : 16) && !Segments.Any(s => s.IsApplyAwaited);
                    }

                    if (!more)
                    {
                        more = segment.RefreshFreeSpaceSafely() && !Segments.Any(s => s.IsApplyAwaited);
                    }
                }

                if (more)
                {
                    Idleness.End();
                }
            }
        }
    }

    /// <summary>A read that waits, such as a new compute's first one, must not wait for what is left of a busy processor.</summary>
    private void ApplyAwaited()
    {
        while (!_stopping.IsCancellationRequested)
        {
            _hurried.WaitOne(RetryEvery);
            bool more = true;
            while (more && !_stopping.IsCancellationRequested)
            {
                more = false;
                foreach (var segment in Segments)
                {
                    more |= segment.IsApplyAwaited && segment.ApplySome();
                }
            }
        }
    }

    /// <summary>Behind everything else, as <see cref="Apply"/> is: a writer never waits for it.</summary>
    private void Upkeep()
    {
        NativeIo.SetThreadNice(BackgroundNice);
        var saidState = DiskState.Ample;
        long scrubbedAt = 0;
        while (Idleness.Sleep(Disk.Room.State >= DiskState.Tight ? UpkeepWhenTight : UpkeepEvery, _options.IdleUpkeepEvery, _stopping.Token))
        {
            if (_takeover.IsUnderWay)
            {
                continue;
            }

            var room = Disk.Room;
            _metrics.Disk(room);
            if (room.State != saidState)
            {
                saidState = room.State;
                _logger.DiskChanged(room.State == DiskState.Ample ? "the volume has free space again" : room.Message);
            }

            bool scrubs = Environment.TickCount64 - scrubbedAt >= (long)UpkeepEvery.TotalMilliseconds;
            scrubbedAt = scrubs ? Environment.TickCount64 : scrubbedAt;
            foreach (var segment in Segments)
            {
                segment.Log.PretendFull = Drills.Full;
                segment.UpkeepSafely();
                if (scrubs && !_takeover.IsUnderWay)
                {
                    segment.ScrubSafely();
                }
            }

            Disk.RefillBallast();
            UpdateIdleness(room);
        }
    }

    private void UpdateIdleness(DiskRoom room)
    {
        if (room.State != DiskState.Ample || Segments.Exists(static s => s.HasWork))
        {
            Idleness.End();
        }
        else
        {
            Idleness.BeginIfDue();
        }

        _peers.CloseUnused();
        _self.CloseIfUnused();
    }
}
