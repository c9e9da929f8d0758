using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// Runs the production applier, page store, page reader and collector over <see cref="MemoryRows"/>. A rebuild copies a peer's rows in one
/// call, whereas <c>StoreRebuild</c> streams files.
/// </summary>
internal sealed class SimulatedPages : IStoreRebuild, IDisposable
{
    [ThreadStatic]
    private static (PageReader Reader, byte[] Image)? _reading;

    private readonly SegmentContext _context;
    private readonly SegmentLedger _ledger;
    private readonly SimulatedDisk _disk;
    private readonly Func<Peer, int, CancellationToken, Task<byte[]>> _copyOf;
    private readonly StoreSlot _slot;
    private readonly Applier _applier;
    private readonly Collector _collector = new();
    private MemoryRows _rows = null!;

    public SimulatedPages(
        SegmentContext context, PeerSet peers, SimulatedDisk disk, Func<Peer, int, CancellationToken, Task<byte[]>> copyOf,
        IPageSource? source)
    {
        (_context, _disk, _copyOf) = (context, disk, copyOf);
        Parts = SegmentFactory.Open(new SegmentInputs(context, peers)
        {
            OpenStore = ledger => new StoreSlot(context.Folder, Open, _ => { }, () => ledger.Store.Generation)
            {
                Parent = context.Parent,
                Source = source,
            },
            Rebuild = this,
        });
        (_ledger, _slot, _applier) = (Parts.Ledger, Parts.Slot, Parts.Applier);
    }

    /// <summary>The segment whose pages these are.</summary>
    public SegmentParts Parts { get; }

    /// <summary>Reads the control values at past LSNs. Null except in group 0.</summary>
    public CounterReads? Counters => _context.Group == 0 ? Parts.Counters : null;

    public ulong Applied => _ledger.Store.Applied;

    public ChangeMarks Changed => _applier.Changed;

    /// <summary>The applied LSN that is durable, and so survives a crash.</summary>
    public ulong Flushed => Store.FlushedApplied;

    /// <summary>One thread does everything, so the store stays open until the next call.</summary>
    private PageStore Store
    {
        get
        {
            using var lease = _slot.Acquire();
            return lease.Store;
        }
    }

    public StoreSlot Slot => _slot;

    /// <summary>The store's partitions and flushed LSN. This does not open the store, so it also works after a stop or a crash.</summary>
    public OpenPages Seen => _slot.Peek() ?? OnDisk();

    public Partitions Held => Seen.Held;

    /// <summary>The cells in the partitions that this copy holds.</summary>
    public IEnumerable<int> HeldCells =>
        Enumerable.Range(0, Writer.Pages)
            .Where(cell => _ledger.Shards.Pages.Held.Holds(Cells.KeyOf(_context.Router, _context.Group, cell)));

    /// <summary>This segment as the parent of the same group of a branch.</summary>
    public ParentSegment AsParent(string branch) => new(branch, _context, _ledger, _slot, _applier);

    /// <summary>Applies the durable log, or fails the schedule.</summary>
    public void Apply()
    {
        _applier.ApplySome();
        if (_ledger.Store.ApplyFailure is { } failure && !_disk.IsDead)
        {
            throw new SimulationException($"{_context.Name}: {failure}");
        }
    }

    /// <summary>Runs one slice of the collector's walk. A damaged page fails the schedule.</summary>
    public void Collect()
    {
        ulong horizon = _ledger.Positions().Horizon;
        if (horizon == 0)
        {
            return;
        }

        var damaged = new List<PageKey>();
        var store = Store;
        _collector.Slice(store, PgVersion.Pg17, horizon, _ledger.Horizon.RetainedBelow(horizon), _context.Random.Next(1, 100), damaged);
        if (damaged.Count > 0)
        {
            throw new SimulationException($"{_context.Name} cannot redo {damaged[0]}");
        }
    }

    /// <summary>Makes what is applied durable.</summary>
    public void Flush()
    {
        if (Applied > Flushed)
        {
            Store.Flush();
        }
    }

    /// <summary>The value of a cell at an LSN; 0 if it has none.</summary>
    public long Value(int cell, ulong at) => Newest(cell, at)?.Value ?? 0;

    /// <summary>The last change of a cell at or before an LSN; null if there was none.</summary>
    public Row? Newest(int cell, ulong at)
    {
        var (reader, image) = _reading ??= (new PageReader(PgVersion.Pg17), new byte[PageRedo.PageSize]);
        using var view = new PageView(Store);
        reader.Read(view, Cells.KeyOf(_context.Router, _context.Group, cell), at, image);
        return Cells.Read(image, cell);
    }

    /// <summary>All rows, encoded for a peer's rebuild.</summary>
    public byte[] Copy()
    {
        Store.RequireWhole();
        return _rows.Encode();
    }

    public int BegunFrom() => -1;

    public async Task<PageStore> CopyAsync(Peer source, CancellationToken cancellation) =>
        OpenRebuild(await _copyOf(source, _context.Group, cancellation).ConfigureAwait(false));

    public void Abandon() => _disk.RemoveFolder(StoreFolders.Rebuild(_context.Folder));

    public PageStore OpenEmpty() => OpenRebuild([]);

    public async Task RunAsync(Peer source, Func<Task> learn, RebuildPlan plan, CancellationToken cancellation)
    {
        using var copied = await CopyAsync(source, cancellation).ConfigureAwait(false);
        ulong applied = copied.ReadApplied();
        await learn().ConfigureAwait(false);
        var request = new SyncPinsRequest { Segment = new SegmentId { Volume = _context.Options.Volume, Group = (uint)_context.Group } };
        var synced = await source.Snapshots.SyncPinsAsync(request, cancellationToken: cancellation).ConfigureAwait(false);

        // In half of the rebuilds, act as if a replication slot needed the peers' older WAL.
        ulong logFrom = plan.LogFrom(copied.Held.Now, applied, slotsNeedLog: _context.Random.Next(2) == 0);
        _ledger.Store.TakeRebuilt(applied, [.. synced.Pins.Select(SnapshotPin.Of)], logFrom);
    }

    /// <summary>Flushes, as at an orderly stop.</summary>
    public void Dispose()
    {
        _applier.Dispose();
        _slot.Dispose();
    }

    private OpenPages OnDisk()
    {
        string folder = StoreFolders.Of(_context.Folder, _ledger.Store.Generation);
        var store = PageStore.Open(folder, new MemoryRows(_disk, folder, isObserver: true));
        return new OpenPages(store.Held.Now, store.FlushedApplied, HasLeftovers: false);
    }

    private PageStore OpenRebuild(byte[] rows)
    {
        string folder = StoreFolders.Rebuild(_context.Folder);
        MemoryRows.Store(_disk, folder, rows);
        var store = PageStore.Open(folder, new MemoryRows(_disk, folder));
        store.ReadThrough(_context.Parent);
        return store;
    }

    private PageStore Open(string folder)
    {
        _rows = new MemoryRows(_disk, folder);
        return PageStore.Open(folder, _rows);
    }
}
