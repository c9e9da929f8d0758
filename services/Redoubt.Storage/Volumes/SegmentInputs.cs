using Redoubt.Archive;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Volumes;

/// <summary>The inputs of <see cref="SegmentFactory"/>, from a volume or from the simulator.</summary>
internal sealed record SegmentInputs(SegmentContext Context, PeerSet Peers)
{
    /// <summary>Makes the slot of the page store that the ledger names. The caller disposes it.</summary>
    public required Func<SegmentLedger, StoreSlot> OpenStore { get; init; }

    /// <summary>Wakes the applying thread, which lets some WAL gather first.</summary>
    public Action Kick { get; init; } = static () => { };

    /// <summary>The same when a read waits.</summary>
    public Action Hurry { get; init; } = static () => { };

    /// <summary>A root keeps its WAL until it is archived.</summary>
    public bool HasArchive { get; init; }

    public Func<VolumeArchive?> FindBackup { get; init; } = static () => null;

    /// <summary>Copies a peer's page store; null: as RocksDB's files over a raw stream.</summary>
    public IStoreRebuild? Rebuild { get; init; }
}
