using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments.Ledger;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Records what one copy of a protection group holds and has promised: its WAL, epochs, pins and membership, but no pages. Its parts are in
/// <c>Ledger/</c>, and share the locks of one <see cref="LedgerState"/>. Each part knows only those that the constructor makes before it.
/// </summary>
/// <remarks>The <c>internal</c> members of a part are for the other parts, which hold the locks that they need.</remarks>
internal sealed class SegmentLedger : ILogSink, IDisposable
{
    private bool _disposed;

    /// <param name="kick">Is called when there is WAL to apply.</param>
    /// <exception cref="LogFormatException">The folder is another volume's, damaged, or of a newer format.</exception>
    /// <exception cref="Processes.ConfigurationException">The configured shape is not the volume's.</exception>
    public SegmentLedger(SegmentContext context, Action kick)
    {
        // These callbacks lead back to the parts. None runs before all parts exist.
        var core = new SegmentCore(at => Damage!.ReadMarks(at))
        {
            MayStayUnsettled = context.Seat is not null,
            IsJoining = () => Members!.IsJoiningLocked,
        };
        Shared = new LedgerState(context, core, this, () =>
        {
            Replicas!.WakeFollowers();
            kick();
        });
        Damage = new LedgerDamage(context, Shared);
        Members = new LedgerMembership(context, Shared);
        Joins = new LedgerJoins(context, Shared, Members);
        Rollbacks = new LedgerRollbacks(context, Shared, Members);
        Chain = new LedgerChain(context, Shared, Damage, Members);
        Pins = new LedgerPins(context, Shared, Members, Chain);
        Shards = new LedgerShards(context, Shared, Members);
        Store = new LedgerStore(context, Shared, Chain, Pins, Shards);
        Horizon = new LedgerHorizon(context, Shared, Members, Store);
        Trimming = new LedgerTrimming(Shared, Damage, Shards);
        Archive = new LedgerArchive(Shared);
        Hold = new LedgerHold(Shared);
        Appends = new LedgerAppends(context, Shared, Damage, Members, Store);
        Status = new LedgerStatus(context, Shared, Damage, Members, Shards, Store, Archive, Appends);
        Epochs = new LedgerEpochs(context, Shared, Members, Store, Status);
        Replicas = new LedgerReplicas(Shared, Horizon, Status);

        Members.NotifyBranches();
        context.Metrics.Quarantined(Members.OutOfService is not null);
        var file = Shared.File;
        core.Load(file.EpochState, file.BaseEnd, file.BaseStart, new GroupPosition(file.Vdl, file.GroupVdl));
    }

    /// <summary>Only for the ledgers of this one's branches.</summary>
    internal LedgerState Shared { get; }

    public LedgerDamage Damage { get; }

    public LedgerMembership Members { get; }

    public LedgerJoins Joins { get; }

    public LedgerRollbacks Rollbacks { get; }

    public LedgerChain Chain { get; }

    public LedgerPins Pins { get; }

    public LedgerShards Shards { get; }

    public LedgerStore Store { get; }

    public LedgerHorizon Horizon { get; }

    public LedgerTrimming Trimming { get; }

    public LedgerArchive Archive { get; }

    public LedgerHold Hold { get; }

    public LedgerAppends Appends { get; }

    public LedgerStatus Status { get; }

    public LedgerEpochs Epochs { get; }

    public LedgerReplicas Replicas { get; }

    public SegmentLog Log => Shared.Log;

    public WakeUp PeersWanted => Shared.PeersWanted;

    public WakeUp PinsWanted => Shared.PinsWanted;

    public WakeUp Reconfigured => Shared.Reconfigured;

    public WakeUp PartitionsWanted => Shared.PartitionsWanted;

    public PinIndex PinIndex => Shared.PinIndex;

    /// <summary>The segment complete LSN: the end of the log without a gap.</summary>
    public ulong Scl
    {
        get
        {
            lock (Shared.Gate)
            {
                return Shared.Core.Chain.Scl;
            }
        }
    }

    /// <summary>The epoch that this copy obeys.</summary>
    public ulong Epoch => Shared.Locked(() => Shared.Core.Epochs.Epoch);

    /// <summary>A consistent snapshot of the segment's state.</summary>
    public SegmentState State() => Shared.Locked(Status.StateLocked);

    /// <summary>Returns the positions for metrics. <c>Horizon</c> is the LSN below which versions may be collected.</summary>
    public (ulong Epoch, ulong Scl, ulong Applied, ulong Vdl, ulong Horizon) Positions() => Shared.Locked(() =>
        (Shared.Core.Epochs.Epoch, Shared.Core.Chain.Scl, Store.Applied, Shared.Core.Vdl, Math.Min(Shared.File.Horizon, Store.Applied)));

    public void OpenLog()
    {
        List<LogMark> marks = Shared.File.Promised is { } promised ? [promised] : [];
        var options = Shared.Context.Options.Node;
        var found = Log.Open(options.ScrubBytesPerSecond > 0 ? options.StartReadBytes : long.MaxValue, RecoverFrame, marks);
        foreach (var damage in found)
        {
            Damage.ReportDamage(damage);
        }

        Shared.Core.Recovered(marks.Select(m => (m.Scl, m.Epoch)), damaged: Damage.Exists);
        Shared.NoteLogOpen();
        if (Shared.Core.LacksLog)
        {
            Shared.Context.Logger.LogLacking(Shared.Context.Group, new Lsn(Shared.Core.Chain.Scl), new Lsn(Shared.Core.Promised));
        }

        Shared.Context.Seat?.Enter(this, Shared.File.DiskId);
    }

    /// <summary>Marks in the log what was promised, when nothing has been written for a while.</summary>
    public void MarkLog(TimeSpan idle)
    {
        LogMark mark;
        lock (Shared.Gate)
        {
            mark = new LogMark(Shared.Core.Promised, Shared.Core.Epochs.History.LastEpoch);
        }

        Log.Mark(mark, idle);
    }

    public SnapshotPin? FindPin(string id) => Shared.FindPin(id);

    void ILogSink.Durable(IReadOnlyList<PendingAppend> frames) => Appends.Append(frames);

    void ILogSink.Failing(Exception? error) => Appends.Failing(error);

    public void Dispose()
    {
        lock (Shared.Gate)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
        }

        MarkLog(TimeSpan.Zero);
        Log.Dispose();
        Shared.Context.Seat?.Leave(this);
    }

    /// <summary>Adds a frame from the disk to the chain. One that contradicted the chain is still there, and is refused again.</summary>
    private void RecoverFrame(LogFrameBytes frame)
    {
        try
        {
            if (frame.Marks is null && Shared.Core.Chain.TryOfferWhole(frame.Epoch, frame.From, frame.End, frame.At))
            {
                return;
            }

            if ((frame.Marks ?? Damage.ReadMarks(frame.At)) is { } marks)
            {
                Shared.Core.Recover(frame.Epoch, frame.From, marks, frame.At);
            }
        }
        catch (ChainException e)
        {
            Shared.Context.Logger.Contradiction(Shared.Context.Group, frame.Epoch, e.Message);
        }
    }
}
