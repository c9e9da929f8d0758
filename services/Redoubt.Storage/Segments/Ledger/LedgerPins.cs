using System.Collections.Concurrent;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>
/// Stores the pins of snapshots and branches (docs/decisions/0033). All copies store a pin at the same time, so the write happens
/// outside the gate, and commits go on meanwhile.
/// </summary>
internal sealed class LedgerPins(SegmentContext context, LedgerState shared, LedgerMembership members, LedgerChain chain)
{
    /// <summary>
    /// No new pin is taken below it. The floor that was promised before a restart is not stored, but was not far above the stored VDL.
    /// With a history window, the other copies' horizons are near this copy's instead.
    /// </summary>
    private ulong _pinFloor = context.Window is null ? shared.File.Vdl : shared.File.Horizon;
    private readonly ConcurrentQueue<SnapshotPin> _taken = [];

    /// <summary>A change of the pins is durable. Raised under the lock for changes: it may only wake somebody.</summary>
    public event Action? PinsChanged;

    /// <summary>All pins, the deleted ones too.</summary>
    public IReadOnlyList<SnapshotPin> All => shared.File.Pins;

    /// <summary>The lowest LSN at which a new pin is taken.</summary>
    public ulong OldestPinnable => Math.Max(shared.File.Horizon, Volatile.Read(ref _pinFloor));

    /// <summary>From where on pins should stay possible, for the history window; the largest value without one.</summary>
    public ulong PinsWantedFrom =>
        context.Window is { IsSuspended: false } window ? Math.Max(window.Start, OldestPinnable) : ulong.MaxValue;

    /// <summary>Runs the code of taking a pin without taking one. Its first, cold run takes longer than a snapshot may.</summary>
    /// <exception cref="SegmentNotReadyException">None could be taken now.</exception>
    public void RehearsePut()
    {
        var durable = chain.Durable();
        var pin = new SnapshotPin { Id = "", Name = "", At = durable.At, GroupEnd = durable.GroupEnd, CreatedUnixMs = 0 };
        _ = Put(shared.Locked(() => shared.Core.Epochs.Epoch), pin, 0, isRehearsal: true).ToMessage().ToByteArray();
    }

    /// <summary>Persists a pin. The caller has ensured that the WAL up to it is durable on a write quorum of every group.</summary>
    /// <param name="epoch">The epoch in which the caller saw that. A later recovery may not have known of the pin.</param>
    /// <param name="pin">The pin. Its <see cref="SnapshotPin.IsHeld"/> and <see cref="SnapshotPin.RecordStart"/> are set here.</param>
    /// <exception cref="EpochRefusedException">A newer epoch is obeyed.</exception>
    /// <exception cref="SegmentNotReadyException">The segment is not complete up to it, or counts in no quorum.</exception>
    /// <exception cref="HorizonException">Versions that old may be gone here or on another copy.</exception>
    /// <exception cref="SnapshotException">The name is taken.</exception>
    public SnapshotPin Put(ulong epoch, SnapshotPin pin, ulong generation = 0) => Put(epoch, pin, generation, isRehearsal: false);

    /// <summary>Votes durably on a catalog entry, in a step that pins no page versions (<see cref="BranchVotes"/>).</summary>
    /// <exception cref="SegmentNotReadyException">This copy counts in no quorum.</exception>
    /// <exception cref="SnapshotException">This copy votes against the step.</exception>
    public SnapshotPin VoteOnBranch(SnapshotPin pin, ulong generation)
    {
        using var change = shared.Changes.EnterScope();
        members.RequireGeneration(generation);
        if (!members.HasJoined)
        {
            throw members.DoesNotCount();
        }

        var merge = new PinMerge(shared.PinIndex, shared.File.Horizon, NowUnixMs());
        BranchVotes.Vote(shared.PinIndex, pin, merge);
        if (merge.Finish() is { } merged)
        {
            PersistPins(merged);
        }

        return shared.FindPin(pin.Id)!;
    }

    /// <summary>True when this copy holds a pin, or will when it learns of it.</summary>
    public bool KeepsVersionsOf(string id, ulong at) =>
        shared.FindPin(id) is { DeletedUnixMs: 0 } pin ? pin.IsHeld : at >= shared.File.Horizon || shared.HeldAt(at) is not null;

    /// <summary>Logs the pins taken since the last call. It is deferred because a first log line takes longer than the pin.</summary>
    public void LogTaken()
    {
        while (_taken.TryDequeue(out var pin))
        {
            context.Logger.Pinned(context.Group, pin.Name, new Lsn(pin.At));
        }
    }

    /// <summary>Merges another copy's pins durably, and returns all pins that are known here.</summary>
    /// <param name="floor">The other copy is about to collect below this LSN, so no new pin is taken there any more.</param>
    public IReadOnlyList<SnapshotPin> Merge(IEnumerable<SnapshotPin> theirs, ulong floor = 0)
    {
        lock (shared.Changes)
        {
            _pinFloor = Math.Max(_pinFloor, floor);
            var merge = new PinMerge(shared.PinIndex, shared.File.Horizon, NowUnixMs());
            foreach (var pin in theirs)
            {
                merge.Learn(pin);
            }

            merge.DeleteRehearsal();
            if (merge.Finish() is { } merged)
            {
                if (context.Options.Shape.Copies == 1)
                {
                    // A single copy has no rounds with others, in which tombstones are forgotten.
                    long now = NowUnixMs();
                    merged.RemoveAll(pin => PinMerge.IsStaleTemporary(pin, now));
                }

                PersistPins(merged);
                merge.Deleted.ForEach(pin => context.Logger.Unpinned(context.Group, pin.Name, new Lsn(pin.At)));
                shared.PinsWanted.Set();
            }

            return shared.File.Pins;
        }
    }

    /// <summary>Forgets deleted pins that no copy has in force.</summary>
    /// <param name="others">The pins that all other copies have reported.</param>
    public void ForgetDeleted(IReadOnlyCollection<SnapshotPin> others)
    {
        lock (shared.Changes)
        {
            long now = NowUnixMs();
            var inForce = others.Where(o => o.IsInForce()).Select(o => o.Id).ToHashSet();
            var kept = shared.File.Pins.FindAll(p => !PinMerge.IsStale(p, now) || inForce.Contains(p.Id));
            if (kept.Count < shared.File.Pins.Count)
            {
                PersistPins(kept);
            }
        }
    }

    public long NowUnixMs() => context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private SnapshotPin Put(ulong epoch, SnapshotPin pin, ulong generation, bool isRehearsal)
    {
        using var change = shared.Changes.EnterScope();
        ulong start = chain.StartOfRecord(pin.GroupEnd);
        var taken = pin with { IsHeld = true, RecordStart = start != 0 ? start : pin.RecordStart };
        var index = shared.PinIndex;
        lock (shared.Gate)
        {
            members.RequireGeneration(generation);
            if (!shared.IsUnwritten(epoch) || pin.GroupEnd != shared.Core.Chain.Base)
            {
                shared.Core.RequireReadable(epoch, pin.GroupEnd);
            }

            if (!members.Joined || shared.Core.LacksLog)
            {
                throw new SegmentNotReadyException(NotReadyReason.Joining, $"{context.Name} counts in no quorum now");
            }

            if (pin.Branch is not null)
            {
                BranchVotes.RequireProposable(index, pin);
            }

            if (index.Find(pin.Id) is { } same && (pin.Branch is null || (same.Branch is not null && same.IsHeld)))
            {
                return same;
            }

            if (pin.Branch is null && index.Named(pin.Name).Any(p => p.IsInForce()))
            {
                throw new SnapshotException(
                    Refusal.Taken, $"there is a snapshot '{pin.Name}' already; choose another name, or delete that one");
            }

            // The versions exist if the LSN is not below the horizon and the floor, or if another pin holds exactly that LSN.
            bool held = pin.At >= Math.Max(shared.File.Horizon, _pinFloor) || index.HeldAt(pin.At) is not null;
            if (!held)
            {
                throw new HorizonException(
                    $"{context.Name} keeps versions from {new Lsn(OldestPinnable)} on, the snapshot is of {new Lsn(pin.At)}");
            }

            // The position is durable whether or not the pin is stored. A learned pin proves no such thing, because its truncations may be
            // unknown here.
            shared.Core.HearVdl(epoch, pin.At, pin.GroupEnd);
        }

        var merge = new PinMerge(index, shared.File.Horizon, NowUnixMs());
        merge.Take(taken);
        var next = merge.Finish()!;
        if (isRehearsal)
        {
            _ = shared.File.With(next).Encode();
            shared.Persist(shared.File);
            return taken;
        }

        PersistPins(next);
        shared.Kick();
        if (!taken.IsOfBranch())
        {
            _taken.Enqueue(taken);
        }

        return taken;
    }

    private void PersistPins(List<SnapshotPin> pins)
    {
        shared.Persist(shared.File.With(pins));

        // This also builds the new index now, so that nobody has to build it under the lock that acknowledgements take.
        if (shared.PinIndex.Lacking.Count > 0)
        {
            shared.PartitionsWanted.Set();
        }

        PinsChanged?.Invoke();
    }
}
