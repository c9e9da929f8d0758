using Redoubt.Processes;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;
using Redoubt.Storage.Window;

namespace Redoubt.Storage.Nodes;

/// <summary>Gives the volumes of one tenant their share of the node. It owns their channels to the other copies.</summary>
internal sealed class VolumeFactory : IDisposable
{
    private const long BranchWriteBufferBytes = 8 << 20;

    private readonly StorageNode _node;
    private readonly VolumeOptions _root;
    private readonly DrillState _drills;
    private readonly DiskSpace _space;
    private readonly WorkBudget _budget;
    private readonly PeerSet _peers;
    private readonly WindowBudget? _windows;

    public VolumeFactory(StorageNode node, VolumeOptions root, DrillState drills)
    {
        (_node, _root, _drills) = (node, root, drills);
        _space = root.Tenant.Share is { } share ? new TenantSpace(root, node.Space, share.QuotaBytes) : node.Space;
        _budget = new WorkBudget(root, root.Time, _space, node.Scheduler.Pauses);
        _peers = new PeerSet(root, drills, _budget);
        _windows = root.Tenant.HistoryWindow > TimeSpan.Zero ? new WindowBudget(root, _space) : null;
        var self = new Peer(root.Index, root.Tenant.Segments[root.Index], root.Tenant.Tls, drills, _budget);
        Copies = [.. _peers.All.Append(self).OrderBy(peer => peer.Index)];
    }

    /// <summary>All copies by index, this one included.</summary>
    public IReadOnlyList<Peer> Copies { get; }

    public VolumeParts ForRoot(StorageMetrics metrics, ILogger logger)
    {
        var parts = PartsOf(_root, _space, metrics, logger);
        var store = new BranchStoreOptions(_node.TenantBuffers, () => _space.StoreRefusal);
        return _space is TenantSpace
            ? parts with { Cache = new RocksCache(_node.Cache, store) { OpenFiles = _node.Cache.OpenFiles, CountsHits = false } }
            : parts;
    }

    /// <summary>A branch has small buffers, a size limit and no claim to the ballast. Its metrics are not exported.</summary>
    public VolumeParts ForBranch(VolumeOptions options, long maxBytes, bool keepsHistory, ILogger logger)
    {
        // Connections may have five eighths of the descriptors, and the roots' stores two. RocksDB takes no limit below 20.
        int openFiles = Math.Clamp(Descriptors.Limit / 16 / options.Node.ActiveSegments / options.Node.MaxOpenBranches, 20, 1024);
        var space = new BranchSpace(options, _space) { Limit = maxBytes };
        var store = new BranchStoreOptions(_node.BranchBuffers, () => space.StoreRefusal);
        var parts = PartsOf(options, space, new StorageMetrics(), logger);
        return parts with
        {
            Cache = new RocksCache(_node.Cache, store) { OpenFiles = openFiles },
            WriteBufferBytes = BranchWriteBufferBytes,
            Peers = _peers.For(options.Volume),
            Disk = new RealDisk(),
            Budget = _budget.ForBranch(space),
            Window = keepsHistory ? parts.Window : null,
        };
    }

    public void Dispose()
    {
        _peers.Dispose();
        Copies[_root.Index].Dispose();
    }

    private VolumeParts PartsOf(VolumeOptions options, DiskSpace space, StorageMetrics metrics, ILogger logger) => new()
    {
        Options = options,
        Cache = _node.Cache,
        Hot = _node.Hot,
        DiskWaits = _node.DiskWaits,
        WriteBufferBytes = NodeOptions.WriteBufferBytes,
        Metrics = metrics,
        Peers = _peers,
        Snapshots = new SnapshotMaker(options.Volume, options.Shape, Copies, options.Time),
        Space = space,
        Window = _windows is null ? null : new HistoryWindow(options, space, _windows),
        Disk = new RealDisk(_node.Ballast),
        Scheduler = _node.Scheduler,
        Drills = _drills,
        Trust = new DiskTrust(options, options.Time),
        Budget = _budget,
        Logger = logger,
    };
}
