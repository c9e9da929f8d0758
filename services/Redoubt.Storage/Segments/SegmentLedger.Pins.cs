using System.Collections.Concurrent;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <content>Pins of snapshots, and how the collecting horizon minds those of which this copy has not heard (docs/decisions/0033).</content>
internal sealed partial class SegmentLedger
{
    private ulong _pinFloor;
    private ulong _horizonAsked;
    private ulong _horizonGranted;
    private readonly ConcurrentQueue<SnapshotPin> _taken = [];
    private PinIndex? _pinIndex;

    /// <summary>A change of the pins is durable. Raised under the lock for changes: it may only wake somebody.</summary>
    public event Action? PinsChanged;

    /// <summary>The horizon should move, or pins have changed: the other copies are to be asked.</summary>
    public WakeUp PinsWanted { get; }

    /// <summary>All pins, the deleted ones too.</summary>
    public IReadOnlyList<SnapshotPin> Pins => Volatile.Read(ref _file).Pins;

    /// <summary><see cref="Pins"/>, for look-ups that must not take longer with every branch.</summary>
    public PinIndex PinIndex
    {
        get
        {
            var (pins, index) = (Pins, Volatile.Read(ref _pinIndex));
            return index is not null && ReferenceEquals(index.All, pins) ? index : _pinIndex = new PinIndex(pins);
        }
    }

    /// <summary>The lowest LSN at which a new pin is taken.</summary>
    public ulong OldestPinnable => Math.Max(Volatile.Read(ref _file).Horizon, Volatile.Read(ref _pinFloor));

    /// <summary>From where on pins should stay possible, for the history window; the largest value without one.</summary>
    public ulong PinsWantedFrom =>
        _context.Window is { IsSuspended: false } window ? Math.Max(window.Start, OldestPinnable) : ulong.MaxValue;

    /// <summary>Where the horizon would be if the other copies knew of no pin below; 0: it need not move.</summary>
    public ulong HorizonAsked => Locked(() => _horizonAsked);

    /// <summary>Goes the whole way of taking a pin, and takes none: the first time, with code that has not run before, it is longer than a snapshot may take.</summary>
    /// <exception cref="SegmentNotReadyException">None could be taken now.</exception>
    public void RehearsePut()
    {
        var durable = Durable();
        _ = Put(Epoch, new SnapshotPin { Id = "", Name = "", At = durable.At, GroupEnd = durable.GroupEnd, CreatedUnixMs = 0 }, 0, isRehearsal: true).ToMessage().ToByteArray();
    }

    /// <summary>Persists a pin. What is at or below it is durable on a write quorum of every group: who asks for it has seen to that.</summary>
    /// <param name="epoch">In which that was seen: a recovery since then may not have known of it.</param>
    /// <param name="pin">Without <see cref="SnapshotPin.IsHeld"/> and <see cref="SnapshotPin.RecordStart"/>.</param>
    /// <param name="generation">Of the caller's configuration.</param>
    /// <exception cref="EpochRefusedException">A newer epoch is obeyed.</exception>
    /// <exception cref="SegmentNotReadyException">The segment is not complete up to it, or counts in no quorum.</exception>
    /// <exception cref="HorizonException">Versions that old may be gone here or on another copy.</exception>
    /// <exception cref="SnapshotException">The name is taken.</exception>
    public SnapshotPin Put(ulong epoch, SnapshotPin pin, ulong generation = 0) => Put(epoch, pin, generation, isRehearsal: false);

    private SnapshotPin Put(ulong epoch, SnapshotPin pin, ulong generation, bool isRehearsal)
    {
        using var change = _changes.EnterScope();
        ulong start = StartOfRecord(pin.GroupEnd);
        var taken = pin with { IsHeld = true, RecordStart = start != 0 ? start : pin.RecordStart };
        var index = PinIndex;
        lock (_gate)
        {
            RequireGeneration(generation);
            if (!IsUnwritten(epoch) || pin.GroupEnd != _core.Chain.Base)
            {
                _core.RequireReadable(epoch, pin.GroupEnd);
            }

            if (!Joined || _core.LacksLog)
            {
                throw new SegmentNotReadyException(NotReadyReason.Joining, $"{_context.Name} counts in no quorum now");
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
                throw new SnapshotException(Refusal.Taken, $"there is a snapshot '{pin.Name}' already; choose another name, or delete that one");
            }

            // Where a read may be now, or where it was promised: another pin of the same LSN.
            bool held = pin.At >= Math.Max(_file.Horizon, _pinFloor) || index.HeldAt(pin.At) is not null;
            if (!held)
            {
                throw new HorizonException(
                    $"{_context.Name} keeps versions from {new Lsn(Math.Max(_file.Horizon, _pinFloor))} on, the snapshot is of {new Lsn(pin.At)}");
            }

            // True whether the pin comes to stand here or not. A pin that was learned says nothing of the sort: its truncations may be unknown here.
            _core.HearVdl(epoch, pin.At, pin.GroupEnd);
        }

        var merge = new PinMerge(index, _file.Horizon, NowUnixMs());
        merge.Take(taken);
        var next = merge.Finish()!;
        if (isRehearsal)
        {
            _ = _file.With(next).Encode();
            Persist(_file);
            return taken;
        }

        PersistPins(next);
        _kick();
        if (!taken.IsOfBranch())
        {
            _taken.Enqueue(taken);
        }

        return taken;
    }

    /// <summary>Votes on an entry of the catalog that promises no versions by itself (<see cref="BranchVotes"/>), durably.</summary>
    /// <exception cref="SegmentNotReadyException">This copy counts in no quorum.</exception>
    /// <exception cref="SnapshotException">It votes against.</exception>
    public SnapshotPin VoteOnBranch(SnapshotPin pin, ulong generation)
    {
        using var change = _changes.EnterScope();
        RequireGeneration(generation);
        if (!HasJoined)
        {
            throw DoesNotCount();
        }

        var merge = new PinMerge(PinIndex, _file.Horizon, NowUnixMs());
        BranchVotes.Vote(PinIndex, pin, merge);
        if (merge.Finish() is { } merged)
        {
            PersistPins(merged);
        }

        return FindPin(pin.Id)!;
    }

    /// <summary>The pin of an id, deleted or not; null: none is known.</summary>
    public SnapshotPin? FindPin(string id) => PinIndex.Find(id);

    /// <summary>True when this copy holds a pin, or will when it learns of it.</summary>
    public bool KeepsVersionsOf(string id, ulong at) =>
        FindPin(id) is { DeletedUnixMs: 0 } pin ? pin.IsHeld : at >= Volatile.Read(ref _file).Horizon || HeldAt(at) is not null;

    /// <summary>Logs the pins that were taken since this was called last. Not while somebody waits for one: the first line of a kind takes longer than the pin.</summary>
    public void TellPins()
    {
        while (_taken.TryDequeue(out var pin))
        {
            _context.Logger.Pinned(_context.Group, pin.Name, new Lsn(pin.At));
        }
    }

    /// <summary>Takes over what another copy knows of pins, durably, and says all that is known here.</summary>
    /// <param name="theirs">What it knows.</param>
    /// <param name="floor">It is about to collect below: no new pin there is taken from now on.</param>
    public IReadOnlyList<SnapshotPin> Merge(IEnumerable<SnapshotPin> theirs, ulong floor = 0)
    {
        lock (_changes)
        {
            _pinFloor = Math.Max(_pinFloor, floor);
            var merge = new PinMerge(PinIndex, _file.Horizon, NowUnixMs());
            foreach (var pin in theirs)
            {
                merge.Learn(pin);
            }

            merge.DeleteRehearsal();
            if (merge.Finish() is { } merged)
            {
                if (_context.Options.Shape.Copies == 1)
                {
                    // A single copy has no rounds with others, in which tombstones are forgotten.
                    long now = NowUnixMs();
                    merged.RemoveAll(pin => PinMerge.IsStaleTemporary(pin, now));
                }

                PersistPins(merged);
                merge.Deleted.ForEach(pin => _context.Logger.Unpinned(_context.Group, pin.Name, new Lsn(pin.At)));
                PinsWanted.Set();
            }

            return _file.Pins;
        }
    }

    /// <summary>So many other copies were asked after <see cref="HorizonAsked"/> was read as make a write quorum impossible without one of them: what they
    /// know is merged, and none of them takes a pin below any more.</summary>
    /// <param name="horizon">What was asked.</param>
    public void GrantHorizon(ulong horizon)
    {
        lock (_gate)
        {
            _horizonGranted = Math.Max(_horizonGranted, horizon);
        }
    }

    /// <summary>A copy without memory has heard of the pins that an earlier one in its place may have taken: so many copies that count have told theirs as
    /// are in any write quorum of the past.</summary>
    /// <param name="generation">Of the configuration that they had stored.</param>
    public void LearnedPins(ulong generation)
    {
        lock (_changes)
        {
            if (!_file.PinsLearned && generation == Generation)
            {
                Persist(_file with { PinsLearned = true });
            }
        }
    }

    /// <summary>True when this copy has joined the volume: its silence about a pin means that it never took it.</summary>
    public bool HasJoined => Locked(() => Votes);

    /// <summary>Forgets deleted pins that no copy has in force.</summary>
    /// <param name="others">What all other copies answered.</param>
    public void ForgetDeleted(IReadOnlyCollection<SnapshotPin> others)
    {
        lock (_changes)
        {
            long now = NowUnixMs();
            var inForce = others.Where(o => o.IsInForce()).Select(o => o.Id).ToHashSet();
            var kept = _file.Pins.FindAll(p => !PinMerge.IsStale(p, now) || inForce.Contains(p.Id));
            if (kept.Count < _file.Pins.Count)
            {
                PersistPins(kept);
            }
        }
    }

    /// <summary>A read at a pin of this copy: it needs no epoch, since nothing at or below a pin ever changes. <see cref="EndPinnedRead"/> ends it.</summary>
    /// <exception cref="SnapshotException">There is no such pin in force.</exception>
    /// <exception cref="HorizonException">This copy does not have all versions that it needs.</exception>
    /// <exception cref="SegmentNotReadyException">The log up to it is not here.</exception>
    public SnapshotPin BeginPinnedRead(string id)
    {
        lock (_gate)
        {
            var pin = FindPin(id) is { DeletedUnixMs: 0 } found
                ? found
                : throw new SnapshotException(Refusal.NoSnapshot, $"{_context.Name} knows no snapshot {id}");
            if (!pin.IsHeld)
            {
                throw new HorizonException($"{_context.Name} does not have all versions that snapshot '{pin.Name}' needs; ask another copy");
            }

            if (_core.Chain.Scl < pin.GroupEnd)
            {
                throw new SegmentNotReadyException(NotReadyReason.Incomplete,
                    $"the segment is complete to {new Lsn(_core.Chain.Scl)}, snapshot '{pin.Name}' needs {new Lsn(pin.GroupEnd)}");
            }

            _pins.AddRetained(pin.At);
            return pin;
        }
    }

    /// <summary>To be asked after something was read from the page store: it may be another one by then, that was copied from a peer without the versions.</summary>
    /// <exception cref="HorizonException">What was read is worth nothing.</exception>
    public void RequireHeld(SnapshotPin pin)
    {
        if (FindPin(pin.Id)?.Holds() != true)
        {
            throw new HorizonException($"{_context.Name} does not have all versions of snapshot '{pin.Name}' any more; ask another copy");
        }
    }

    /// <summary>Ends what <see cref="BeginPinnedRead"/> began.</summary>
    public void EndPinnedRead(ulong at)
    {
        lock (_gate)
        {
            _pins.RemoveRetained(at);
        }
    }

    /// <summary>End of the last entry of the chain at or below an LSN, as far as this copy has it; null: its log begins later.</summary>
    /// <exception cref="EpochRefusedException">A newer epoch is obeyed.</exception>
    /// <exception cref="SegmentNotReadyException">The epoch's truncation is unknown here, or its chain ends before the LSN while this copy counts in no quorum.</exception>
    public ulong? Locate(ulong epoch, ulong lsn)
    {
        lock (_gate)
        {
            if (!IsUnwritten(epoch))
            {
                _core.RequireWriter(epoch);
            }

            // Who asks counts this copy in a read quorum, which one that may have lost what it acknowledged is not part of.
            if (lsn > _core.Chain.Scl && !CountsLocked)
            {
                throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"{_context.Name} may lack WAL up to {new Lsn(lsn)} that it once had");
            }

            return lsn >= _core.Chain.Scl ? _core.Chain.Scl
                : lsn < _core.Chain.Base ? HeldAt(lsn)?.GroupEnd
                : LastMark(lsn, isExact: true) is { } mark ? mark.End
                : _core.Chain.Base;
        }
    }

    /// <summary>As <see cref="Locate"/>, but never inside a long record; 0 where that is null.</summary>
    public ulong RecordEndAt(ulong lsn)
    {
        lock (_gate)
        {
            if (lsn >= _core.Chain.RecordEnd || lsn < _core.Chain.Base)
            {
                return lsn >= _core.Chain.RecordEnd ? _core.Chain.RecordEnd : HeldAt(lsn)?.GroupEnd ?? 0;
            }

            var mark = LastMark(lsn, isExact: true);
            return (mark is { EndsRecord: false } part ? LastMark(part.Start, isExact: true) : mark)?.End ?? _core.Chain.Base;
        }
    }

    /// <summary>True when the volume is a branch, and neither the caller nor this copy knows of any writer of it.</summary>
    private bool IsUnwritten(ulong epoch) => epoch == 0 && _core.Epochs.Epoch == 0 && _context.Seat is not null;

    private void PersistPins(List<SnapshotPin> pins)
    {
        Persist(_file.With(pins));

        // Here, so that nobody builds it under the lock that acknowledgements take.
        if (PinIndex.Lacking.Count > 0)
        {
            PartitionsWanted.Set();
        }

        PinsChanged?.Invoke();
    }

    /// <summary>A snapshot of exactly this LSN that can be read here; null: there is none.</summary>
    private SnapshotPin? HeldAt(ulong lsn) => PinIndex.HeldAt(lsn);

    private ulong StartOfRecord(ulong end)
    {
        lock (_gate)
        {
            return end == _core.Chain.Base ? _core.Chain.BaseStart : LastMark(end) is { } mark && mark.End == end ? mark.Start : 0;
        }
    }

    /// <summary>The last entry of the chain that ends at or below an LSN; null when none does above the log's beginning.</summary>
    /// <exception cref="SegmentNotReadyException">It must be exact, and a frame is corrupt: else an earlier entry is returned.</exception>
    private EntryMark? LastMark(ulong lsn, bool isExact = false)
    {
        int index = _core.Chain.IndexAfter(lsn);
        if (index == _core.Chain.Runs.Count || _core.Chain.Runs[index].From >= lsn)
        {
            index--;
        }

        for (; index >= 0; index--)
        {
            var run = _core.Chain.Runs[index];
            EntryMark? last = null;
            foreach (var mark in ReadMarks(run.At) ?? (isExact
                ? throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"the log at {new Lsn(run.From)} is corrupt")
                : []))
            {
                last = mark.End > run.From && mark.End <= Math.Min(lsn, run.To) ? mark : last;
            }

            if (last is not null)
            {
                return last;
            }
        }

        return null;
    }

    /// <summary>Which pins a page store that was copied from a peer serves: those that the peer's did, and those that the log behind it makes.</summary>
    private List<SnapshotPin> PinsAfterRebuild(ulong oldest, IReadOnlyCollection<SnapshotPin> source)
    {
        var held = source.Where(s => s.Holds()).Select(s => (s.Id, s.At)).ToHashSet();
        return _file.Pins.ConvertAll(p => (p.IsInForce() && (p.At >= oldest || held.Contains((p.Id, p.At)))) == p.IsHeld
            ? p
            : p with { IsHeld = !p.IsHeld });
    }

    public long NowUnixMs() => _context.Time.GetUtcNow().ToUnixTimeMilliseconds();
}
