using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.FullDisk;
using Redoubt.Storage.Shards;

namespace Redoubt.Storage.Volumes;

/// <summary>The parts of one open segment, as <see cref="SegmentFactory"/> has connected them.</summary>
internal sealed class SegmentParts
{
    public required SegmentContext Context { get; init; }

    public required SegmentLedger Ledger { get; init; }

    public required LogAdmission Admission { get; init; }

    public required StoreSlot Slot { get; init; }

    public required Applier Applier { get; init; }

    public required PinRepair PinRepair { get; init; }

    public required PageReads Reads { get; init; }

    public required PackedReads Packed { get; init; }

    public required FreeSpaceReads FreeSpace { get; init; }

    public required BootstrapReads Bootstrap { get; init; }

    public required CounterReads Counters { get; init; }

    public required GatheredPages Pinned { get; init; }

    public required SegmentReach Reach { get; init; }

    public required LogRetention Retention { get; init; }

    public required LogForPeers LogForPeers { get; init; }

    public required StoreForPeers StoreForPeers { get; init; }

    public required Joining Joining { get; init; }

    public required PeerSync PeerSync { get; init; }

    public required PartitionSync PartitionSync { get; init; }

    public required StoreDiscarder Discarder { get; init; }

    public required PinSync PinSync { get; init; }

    public required Housekeeper Housekeeper { get; init; }

    public required Scrubber Scrubber { get; init; }

    public required DiskCheck DiskCheck { get; init; }
}
