using Redoubt.Archive.Stores;
using Redoubt.Storage.Branches.Hosting;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Load;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Upgrades;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Tenants;

/// <summary>A tenant while it is open: its root volume, the root's branches, its archive and its load history.</summary>
internal sealed class OpenTenant : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);
    private readonly VolumeOptions _options;
    private readonly VolumeFactory _volumes;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _tasks = [];
    private readonly IObjectStore? _archive;
    private long? _parkedAt;

    /// <summary>Opens the root. It blocks. Nothing runs before <see cref="Start"/>.</summary>
    /// <exception cref="LogFormatException">The tenant's folder is foreign, damaged or of a newer format.</exception>
    public OpenTenant(StorageNode node, Tenant tenant, RestoreSource? source)
    {
        var (options, metrics, logger) = (tenant.Root, tenant.Metrics, tenant.Logger);
        (_options, _volumes) = (options, new VolumeFactory(node, options, tenant.Drills));
        try
        {
            (var archive, _archive) =
                (options.Tenant.Archive ?? options.Tenant.RepairArchive)?.Open(options.Volume, tenant.Drills) ?? default;
            UpgradeFormats(options, logger);
            Root = new VolumeHost(_volumes.ForRoot(metrics, logger) with
            {
                Source = source,
                Archive = options.Tenant.Archive is null ? null : archive,
                FindBackup = () => archive,
            });
            Branches = new BranchHost(Root, _volumes);
            Load = new LoadStore(options, Branches.Catalog);
        }
        catch
        {
            Release();
            throw;
        }

        LoadKeeper = new LoadKeeper(Load, Branches.Catalog, Root.Peers, Budget, options.Time, logger);
        Root.Maintained += EndRound;
        if (options.Node.IsShared)
        {
            Root.Maintained += ParkIfUnused;
        }

        metrics.Parked(() => IsParked);
        metrics.Branches(() => Branches.Report);
        metrics.Shards(() => (Segments[0].Core.Ledger.Status.ReportShards(), LacksData));
        Disk.RefillBallast();
        if (Disk is TenantSpace quota)
        {
            CountAgainst(quota);
        }
    }

    public DrillState Drills => Root.Parts.Drills;

    /// <inheritdoc cref="Protocol.V1.SegmentState.Run"/>
    public ulong Run { get; } = (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>The root's budget, which also knows whether the tenant is idle.</summary>
    public WorkBudget Budget => Root.Budget;

    /// <summary>The file system of the data directory or, in a pool, the tenant's share of it.</summary>
    public DiskSpace Disk => Root.Parts.Space;

    public VolumeHost Root { get; }

    public BranchHost Branches { get; }

    public LoadStore Load { get; }

    public LoadKeeper LoadKeeper { get; }

    /// <summary>The root, and the branches that are open now. They may close at any time.</summary>
    public List<VolumeHost> Volumes => [Root, .. Branches.Open.All.Select(b => b.Volume).OfType<VolumeHost>()];

    public List<Segment> Segments => Root.Segments;

    public SnapshotMaker Snapshots => Root.Snapshots;

    public string Name => _options.Name;

    public string Zone => _options.Node.Zone;

    public int Index => _options.Index;

    public string Folder => _options.DataDir;

    /// <summary>True while it has no open file (docs/decisions/0280). It serves all the same.</summary>
    public bool IsParked => Segments.TrueForAll(static segment => segment.IsParked) && Branches.Open.All.Count == 0;

    private bool HasWork => Budget.MustFreeSpace || Segments.Exists(static s => s.HasBackgroundWork) || Branches.HasWork;

    private bool HasWriter => Volumes.Exists(static volume => volume.Segments.Exists(static s => s.HasWriter));

    private bool LacksData =>
        Segments[0].State().Hydrating || Branches.Members.Incomplete > 0 || Segments[0].Core.Ledger.PinIndex.Lacking.Count > 0;

    public void Start()
    {
        Budget.Wake();
        Root.Start();
        _tasks.Add(Branches.RunAsync(_stopping.Token));
        if (_options.Tenant.IssuerFile is { } file)
        {
            _tasks.Add(Task.Run(() => HostedIssuer.RunAsync(_options, file, _volumes.Copies, Budget, Root.Parts.Logger, _stopping.Token)));
        }

        _tasks.Add(Task.Run(() => LoadKeeper.RunAsync(_stopping.Token)));
        if (_options.Tenant.Share is null)
        {
            _tasks.Add(Task.Run(() => SnapshotRehearsal.RunAsync(Root, _volumes.Copies[Index], _stopping.Token)));
        }
    }

    /// <summary>Holds the root or one of its branches open.</summary>
    /// <exception cref="UnknownSegmentException">It is neither.</exception>
    /// <exception cref="BranchGoneException">The branch is gone, or hidden from this kind of use.</exception>
    /// <exception cref="SegmentNotReadyException">The branch cannot be opened now.</exception>
    public async ValueTask<VolumeLease> UseAsync(string volume, VolumeUse use, CancellationToken cancellation)
    {
        var lease = volume == Root.Id ? new VolumeLease(Root) : await Branches.UseAsync(volume, use, cancellation).ConfigureAwait(false);
        return lease ?? throw new UnknownSegmentException(
            $"{Name} holds volume {Root.Id}, groups 0 to {Segments.Count - 1}, and its branches; asked for volume '{volume}'");
    }

    public void DropStreams() => Volumes.ForEach(v => v.DropWriters());

    public void Dispose()
    {
        if (_stopping.IsCancellationRequested)
        {
            return;
        }

        _stopping.Cancel();

        // The root's tasks first, because a branch may wait for its hydration. Its segments close after their children.
        Root.StopAsync(StopTimeout).GetAwaiter().GetResult();
        Branches.Dispose();
        try
        {
            Task.WaitAll([.. _tasks], StopTimeout);
        }
        catch (AggregateException)
        {
            // The tasks were cancelled, which is no error.
        }

        Segments.ForEach(segment => Disk.NoteStore(Root.Id, segment.Group, bytes: 0));
        Release();
    }

    private static void UpgradeFormats(VolumeOptions options, ILogger logger)
    {
        for (int group = 0; group < options.Shape.Groups; group++)
        {
            if (SegmentUpgrade.Run(RealDisk.Instance, Path.Combine(options.DataDir, $"group-{group}"), options.Volume))
            {
                logger.Upgraded(group, SegmentUpgrade.From);
            }
        }
    }

    private void CountAgainst(TenantSpace quota)
    {
        quota.OtherBytes = () => Segments.Sum(static segment => segment.Log.Bytes) + Root.Spills.Bytes;
        quota.BranchBytes = () => Branches.LastingBytes;
        foreach (var segment in Segments)
        {
            quota.NoteStore(Root.Id, segment.Group, segment.Store.Bytes);
            segment.Log.Growth = new LogGrowth(LargestLogFile, _options.Time);
        }

        // The last two log files stay mostly empty while a database sleeps, so their size follows the tenant's data, not only its quota.
        int LargestLogFile() => _options.LargestLogFile(Math.Min(quota.Room.Total, 8 * quota.Used));
    }

    private void Release()
    {
        Root?.Dispose();
        _volumes.Dispose();
        _archive?.Dispose();
    }

    private void ParkIfUnused()
    {
        // A poll that needs rows does not count as a use, and would otherwise open the store in every round.
        bool isTooSoon = _parkedAt is { } at && _options.Time.GetElapsedTime(at) < _options.Node.IdleAfter;
        if (!Budget.IsUnused || isTooSoon || IsParked || HasWork || HasWriter || Branches.Open.All.Count > 0
            || Segments.Exists(static segment => segment.AwaitsArchive))
        {
            return;
        }

        _parkedAt = _options.Time.GetTimestamp();
        Segments.ForEach(static segment => segment.Park());
    }

    private void EndRound()
    {
        Branches.ShortenWindows();
        if (HasWork)
        {
            Budget.Wake();
        }
        else if (!Budget.IsIdle)
        {
            Budget.BeginIdleIfDue(HasWriter);

            // The node frees buffers only when all its tenants are quiet, which a shared one may never be.
            if (Budget.IsIdle && Root.Parts.Scheduler.Roots.Volumes.Any(other => other != Root))
            {
                Segments.ForEach(static segment => segment.ReleaseMemory());
            }
        }

        foreach (var copy in _volumes.Copies)
        {
            copy.CloseIfUnused(_options.Node.IsShared);
        }
    }
}
