using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Rollbacks;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>
/// The state that all parts of a <see cref="SegmentLedger"/> share: two locks, the segment file, the chain and the writers.
/// </summary>
internal sealed class LedgerState
{
    private SegmentFile _file;
    private PinIndex? _pinIndex;
    private FileIdentity? _folder;
    private bool _isLogOpen;

    public LedgerState(SegmentContext context, SegmentCore core, ILogSink sink, Action kick)
    {
        (Context, Core, Kick) = (context, core, kick);
        Reads = new ReadPins(context.Time);
        PeersWanted = new WakeUp(context.Time);
        PinsWanted = new WakeUp(context.Time);
        Reconfigured = new WakeUp(context.Time);
        PartitionsWanted = new WakeUp(context.Time);
        IsDiskNew = !context.Disk.FileExists(Path.Combine(context.Folder, SegmentFile.FileName));
        _file = SegmentFile.Open(context.Disk, context.Folder, context.Options, context.Group, context.Random);
        OwnWitness = context.Seat is null ? new DiskWitness(Memory, context.Random, context.Time) : null;
        string logFolder = Path.Combine(context.Folder, SegmentFile.LogFolder);
        Log = new SegmentLog(context.Disk, logFolder, context.Options.LogFileBytes, sink, context.Metrics)
        {
            Volume = context.Options.Volume,
        };
    }

    /// <summary>Held for every change of the segment file. It is taken before <see cref="Gate"/>.</summary>
    public Lock Changes { get; } = new();

    /// <summary>Guards the memory of all parts. Acknowledgements wait for it.</summary>
    public Lock Gate { get; } = new();

    public SegmentContext Context { get; }

    /// <summary>The segment file as it is on the disk. It can be read without a lock.</summary>
    public SegmentFile File => Volatile.Read(ref _file);

    public SegmentCore Core { get; }

    public SegmentLog Log { get; }

    public ReadPins Reads { get; }

    /// <summary>The open streams. They are called under the gate, so they take no lock of another part of the segment.</summary>
    public List<ILogWriter> Writers { get; } = [];

    /// <summary>Those of <see cref="Writers"/> whose greeting has named a vote. Their streams end when the generation changes.</summary>
    public HashSet<ILogWriter> Greeted { get; } = [];

    /// <summary>Tells the applier that there is WAL to apply. Call it outside the gate.</summary>
    public Action Kick { get; }

    public bool HasPeers => Context.Options.Tenant.Segments.Count > 1;

    /// <summary>True if there was no segment file when the ledger was opened.</summary>
    public bool IsDiskNew { get; }

    /// <summary>Null in a branch, whose <see cref="Witness"/> is its root's.</summary>
    public DiskWitness? OwnWitness { get; }

    /// <summary>Set when the peers should be polled now.</summary>
    public WakeUp PeersWanted { get; }

    /// <summary>Set when a newer configuration was stored.</summary>
    public WakeUp Reconfigured { get; }

    public DiskWitness Witness => OwnWitness ?? Context.Seat!.Root.Shared.Witness;

    public DiskMemory Memory => File.Memory ?? DiskMemory.None;

    /// <summary>Release 0.2.0 has not stored that a disk was a member, but only one that votes grants an epoch.</summary>
    public bool IsFormerMember => OwnWitness is not null && !File.Joined && (Memory.WasMember || File.Writer is { Length: > 0 });

    /// <summary>Set when pins should be exchanged with the other copies, because the horizon should move or pins have changed.</summary>
    public WakeUp PinsWanted { get; }

    /// <summary>The pins, for look-ups that must not take longer with every branch.</summary>
    public PinIndex PinIndex
    {
        get
        {
            var pins = File.Pins;
            var index = Volatile.Read(ref _pinIndex);
            if (index is null || !ReferenceEquals(index.All, pins))
            {
                _pinIndex = index = new PinIndex(pins);
            }

            return index;
        }
    }

    /// <summary>Set when the configuration or the page store has changed, so that the held shards are checked.</summary>
    public WakeUp PartitionsWanted { get; }

    /// <summary>True when the segment's folder was deleted or replaced after the log was opened.</summary>
    public bool IsFolderGone => _folder?.IsGoneFrom(Context.Folder) == true;

    /// <summary>How far the log must reach at the next start. The caller holds the gate.</summary>
    public LogMark? PromisedLocked => _isLogOpen switch
    {
        false => File.Promised,
        true => Core.Promised == 0 ? null : new LogMark(Core.Promised, Core.Epochs.History.LastEpoch),
    };

    /// <summary>Notes that the chain now has everything that the log files hold.</summary>
    public void NoteLogOpen()
    {
        _isLogOpen = true;
        _folder = Context.Disk.Identify(Context.Folder);
    }

    public void WakeWriters()
    {
        foreach (var writer in Writers)
        {
            writer.Wake();
        }
    }

    /// <summary>
    /// Writes the segment file; a change takes effect once it is durable. Every write includes the VDL, so that after a restart an idle
    /// copy knows that it is complete above the horizon, and recovery knows that it need not look below.
    /// </summary>
    public void Persist(SegmentFile next, bool isChange = true)
    {
        if (!Changes.IsHeldByCurrentThread)
        {
            throw new InvalidOperationException("the segment file would change without its lock");
        }

        if (IsFolderGone)
        {
            // A new segment file there would vouch for a log and pages that are not this copy's.
            throw new IOException($"{Context.Folder} was deleted or replaced");
        }

        next = Locked(() => next with
        {
            Promised = PromisedLocked,
            Vdl = Core.Vdl,
            GroupVdl = Core.GroupVdl,
            Memory = OwnWitness?.Stamp(next.Memory ?? DiskMemory.None, isChange),
        });

        // A disk that a restore makes a member keeps its standing in the branches: there is nobody from whom it could join them.
        bool isRestored = next.Configuration?.Restored > (File.Configuration?.Restored ?? 0) && IsFormerMember;
        if (next is { Joined: true, Configuration.Generation: > 1 } && !File.Joined && !isRestored)
        {
            next = next with { MemberSince = next.Configuration.Generation };
        }

        next.Write(Context.Disk, Context.Folder);
        lock (Gate)
        {
            Volatile.Write(ref _file, next);
            OwnWitness?.Stored(next.Memory!);
        }

        Context.Seat?.Root.Shared.Witness.NoteWrite();
    }

    public T Locked<T>(Func<T> look)
    {
        lock (Gate)
        {
            return look();
        }
    }

    public Truncation[] HistoryLocked() =>
        [.. Core.Epochs.History.Points.Select(p => new Truncation { Epoch = p.Epoch, Above = p.Above, GroupEnd = p.GroupEnd })];

    /// <summary>The pin of an id, deleted or not; null: none is known.</summary>
    public SnapshotPin? FindPin(string id) => PinIndex.Find(id);

    /// <summary>True when the volume is a branch, and neither the caller nor this copy knows of any writer of it.</summary>
    public bool IsUnwritten(ulong epoch) => epoch == 0 && Core.Epochs.Epoch == 0 && Context.Seat is not null;

    /// <summary>Returns a pin of exactly this LSN that can be read here, or null.</summary>
    public SnapshotPin? HeldAt(ulong lsn) => PinIndex.HeldAt(lsn);
}
