using Redoubt.Processes;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.FullDisk;
using Redoubt.Storage.Shards;

namespace Redoubt.Storage.Volumes;

/// <summary>Opens a segment and connects its parts: for roots, for branches and for the simulator.</summary>
/// <remarks>
/// <see cref="SegmentLedger"/> and <see cref="StoreSlot"/> know no other part. <see cref="Applier"/> uses both, and the reads use all
/// three. Gossip, maintenance and the scrub are on top.
/// </remarks>
internal static class SegmentFactory
{
    /// <exception cref="LogFiles.LogFormatException">The folder is another volume's, damaged, or of a newer format.</exception>
    /// <exception cref="ConfigurationException">The configured shape is not the volume's, or a restore lacks its source.</exception>
    public static SegmentParts Open(SegmentInputs inputs)
    {
        var context = inputs.Context;
        var ledger = new SegmentLedger(context, inputs.Kick);
        StoreSlot? slot = null;
        Applier? applier = null;
        try
        {
            slot = inputs.OpenStore(ledger);
            ledger.Shards.PeekPages = slot.Peek;
            RequireSource(slot);
            applier = new Applier(context, ledger, slot, inputs.Hurry);
            return Connect(inputs, ledger, slot, applier);
        }
        catch
        {
            // The process goes on, and may open the folder again. The log is closed before the ledger, which would write a last mark. In a
            // half-open log, that could create a new file in place of one that has not been read yet.
            ledger.Log.Dispose();
            ledger.Dispose();
            applier?.Dispose();
            slot?.Dispose();
            throw;
        }
    }

    private static void RequireSource(StoreSlot slot)
    {
        using var lease = slot.Acquire();
        if (!slot.IsWhole && slot.Source is null)
        {
            throw new ConfigurationException(
                $"{lease.Store.Folder} is not fully restored yet, and REDOUBT_RESTORE_FILE does not name its source.");
        }
    }

    private static SegmentParts Connect(SegmentInputs inputs, SegmentLedger ledger, StoreSlot slot, Applier applier)
    {
        var (context, peers) = inputs;
        var admission = new LogAdmission(context.Space, () => ledger.Epoch);
        ledger.Log.Admits = admission.Admits;

        var repair = new PageRepair(context, ledger, slot, peers);
        var reads = new PageReads(context, ledger, slot, applier, repair);
        var counters = new CounterReads(context, ledger, slot);
        var reach = new SegmentReach(context, ledger, counters);
        var retention = LogRetention.Of(context, context.Space, ledger, peers, inputs.HasArchive, context.IsBackedUp);
        retention.Window = context.Window is { } window ? new WindowKeeper(context, ledger, reach, window) : null;

        var joining = new Joining(context, ledger, peers);
        var files = new StoreRebuild(context, ledger, slot, peers);
        var rebuild = inputs.Rebuild ?? files;
        var lastResort = new ArchiveRepair(context, ledger, slot, peers, inputs.FindBackup);
        var widening = new Widening(context, ledger, slot, peers, rebuild, lastResort);
        return new SegmentParts
        {
            Context = context,
            Ledger = ledger,
            Admission = admission,
            Slot = slot,
            Applier = applier,
            PinRepair = repair.Pins,
            Reads = reads,
            Packed = new PackedReads(context, ledger, slot, reads),
            FreeSpace = new FreeSpaceReads(context, ledger, slot, reads),
            Bootstrap = new BootstrapReads(ledger, reads, counters, applier),
            Counters = counters,
            Pinned = new GatheredPages(
                context, ledger, peers, new PinnedPages(context, ledger, reads), new LocalBasePages(context, ledger, reads)),
            Reach = reach,
            Retention = retention,
            LogForPeers = new LogForPeers(ledger),
            StoreForPeers = new StoreForPeers(context, slot, retention),
            Joining = joining,
            PeerSync = new PeerSync(context, ledger, peers, joining, rebuild),
            PartitionSync = new PartitionSync(context, ledger, slot, peers, widening),
            Discarder = new StoreDiscarder(context, ledger, slot, peers, files),
            PinSync = new PinSync(context, ledger, peers),
            Housekeeper = new Housekeeper(context, ledger, slot, applier, reads, retention),
            Scrubber = new Scrubber(context, ledger, slot, reads),
            DiskCheck = OpenLog(inputs, ledger),
        };
    }

    /// <summary>The last step: a branch's ledger enters its root's membership here, where others see it.</summary>
    private static DiskCheck OpenLog(SegmentInputs inputs, SegmentLedger ledger)
    {
        ledger.OpenLog();
        return new DiskCheck(inputs.Context, ledger, inputs.Peers);
    }
}
