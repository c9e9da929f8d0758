using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>
/// Tracks the horizon below which page versions are collected, and the reads that hold it back. The horizon is stored outside the gate,
/// so neither commits nor reads wait for that write.
/// </summary>
internal sealed class LedgerHorizon(SegmentContext context, LedgerState shared, LedgerMembership members, LedgerStore store)
{
    private ulong _horizonAsked;
    private ulong _horizonGranted;

    /// <summary>A cache of the held pins' LSNs, ascending, with the list of pins from which it was made.</summary>
    private (IReadOnlyList<SnapshotPin>? Among, ulong[] At) _heldAt = (null, []);

    /// <summary>The horizon that is being persisted; 0: none is.</summary>
    private ulong _horizonComing;

    /// <summary>The horizon that waits for <see cref="GrantHorizon"/>, or 0 if none does.</summary>
    public ulong HorizonAsked => shared.Locked(() => _horizonAsked);

    /// <summary>Up to here a volume without a history window would be collected.</summary>
    public ulong Settled => shared.Locked(() => Math.Min(shared.Reads.Heard, store.Applied));

    internal ulong OldestReadPoint => Math.Max(shared.File.Horizon, _horizonComing);

    /// <summary>
    /// Allows the horizon to move. The caller has read <see cref="HorizonAsked"/>, and then asked enough copies to overlap every write
    /// quorum: their pins are merged, and none of them takes a new pin below the horizon.
    /// </summary>
    public void GrantHorizon(ulong horizon)
    {
        lock (shared.Gate)
        {
            _horizonGranted = Math.Max(_horizonGranted, horizon);
        }
    }

    /// <summary>Begins a read at a pin, until <see cref="EndPinnedRead"/>. It needs no epoch: nothing at or below a pin changes.</summary>
    /// <exception cref="SnapshotException">There is no such pin in force.</exception>
    /// <exception cref="HorizonException">This copy does not have all versions that it needs.</exception>
    /// <exception cref="SegmentNotReadyException">This copy lacks WAL up to the pin.</exception>
    public SnapshotPin BeginPinnedRead(string id)
    {
        lock (shared.Gate)
        {
            var pin = shared.FindPin(id) is { DeletedUnixMs: 0 } found
                ? found
                : throw new SnapshotException(Refusal.NoSnapshot, $"{context.Name} knows no snapshot {id}");
            if (!pin.IsHeld)
            {
                throw new HorizonException($"{context.Name} does not have all versions that snapshot '{pin.Name}' needs; ask another copy");
            }

            if (shared.Core.Chain.Scl < pin.GroupEnd)
            {
                throw new SegmentNotReadyException(NotReadyReason.Incomplete,
                    $"the segment is complete to {new Lsn(shared.Core.Chain.Scl)}, snapshot '{pin.Name}' needs {new Lsn(pin.GroupEnd)}");
            }

            shared.Reads.AddRetained(pin.At);
            return pin;
        }
    }

    /// <summary>Call it after a read: the page store may have been replaced by a peer's that lacks the pin's versions.</summary>
    /// <exception cref="HorizonException">The result of the read is invalid.</exception>
    public void RequireHeld(SnapshotPin pin)
    {
        if (shared.FindPin(pin.Id)?.Holds() != true)
        {
            throw new HorizonException($"{context.Name} does not have all versions of snapshot '{pin.Name}' any more; ask another copy");
        }
    }

    public void EndPinnedRead(ulong at)
    {
        lock (shared.Gate)
        {
            shared.Reads.RemoveRetained(at);
        }
    }

    /// <summary>Checks a read's epoch, completeness and horizon, and holds its read point until <see cref="EndRead"/>.</summary>
    public void BeginRead(ulong epoch, ulong readPoint, ulong completeAt)
    {
        lock (shared.Gate)
        {
            members.RequireInService();
            shared.Core.RequireReadable(epoch, completeAt);
            if (readPoint < OldestReadPoint && Array.BinarySearch(HeldPoints(), readPoint) < 0)
            {
                throw new HorizonException(
                    $"{context.Name} keeps versions from {new Lsn(OldestReadPoint)} on, the read asks for {new Lsn(readPoint)}");
            }

            shared.Reads.Add(readPoint);
        }
    }

    public void EndRead(ulong readPoint)
    {
        lock (shared.Gate)
        {
            shared.Reads.Remove(readPoint);
        }
    }

    /// <summary>Read points below the horizon whose versions must stay: of pins, and of reads there; ascending.</summary>
    public ulong[] RetainedBelow(ulong horizon)
    {
        ulong[] held, others;
        lock (shared.Gate)
        {
            held = HeldPoints();
            others = [.. shared.Reads.InProgress.Where(at => at < horizon && Array.BinarySearch(held, at) < 0)];
        }

        int below = Array.BinarySearch(held, horizon);
        held = held[..(below >= 0 ? below : ~below)];
        return others.Length == 0 ? held : [.. held.Union(others).Order()];
    }

    /// <summary>Lets the horizon follow the history window up to the present VDL, without a writer.</summary>
    /// <param name="after">The delay, which leaves time for the reads that a compute began before this segment was opened.</param>
    public void ReleaseVersions(TimeSpan after)
    {
        lock (shared.Gate)
        {
            shared.Reads.HearLater(shared.Core.Vdl, after);
        }
    }

    /// <summary>
    /// Advances the horizon if that is due, and stores it before anything below it is collected. It never goes back. It moves only as far
    /// as <see cref="GrantHorizon"/> allows, so that it passes no pin which only other copies know.
    /// </summary>
    public void PersistHorizon()
    {
        var diskState = context.Space.Room.State;
        ulong windowStart = context.Window is { IsSuspended: false } window ? window.Start : ulong.MaxValue;
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            _horizonAsked = 0;
            if (!shared.Reads.IsDue(shared.File.Horizon, diskState, out ulong horizon, windowStart))
            {
                return;
            }

            if (context.Options.Shape is { Copies: var copies, WriteQuorum: var quorum } && copies == quorum)
            {
                _horizonGranted = horizon;
            }

            ulong granted = Math.Min(horizon, _horizonGranted);
            if (granted < horizon)
            {
                _horizonAsked = horizon;
                shared.PinsWanted.Set();
            }

            if (granted <= shared.File.Horizon)
            {
                return;
            }

            _horizonComing = granted;
        }

        try
        {
            shared.Persist(shared.File with { Horizon = _horizonComing });
        }
        finally
        {
            lock (shared.Gate)
            {
                if (shared.File.Horizon == _horizonComing)
                {
                    shared.Reads.Moved();
                }

                _horizonComing = 0;
            }
        }
    }

    /// <summary>Under the gate. They are sorted only when the pins have changed: appends wait for that lock.</summary>
    private ulong[] HeldPoints()
    {
        var pins = shared.File.Pins;
        if (!ReferenceEquals(_heldAt.Among, pins))
        {
            _heldAt = (pins, [.. pins.Where(p => p.Holds()).Select(p => p.At).Distinct().Order()]);
        }

        return _heldAt.At;
    }
}
