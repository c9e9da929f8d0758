using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Segments;

/// <content>Giving up old versions and old log. All copies do so at about the same time, over and over, on threads that give way to others: neither commits nor reads
/// wait while it is made durable.</content>
internal sealed partial class SegmentLedger
{
    /// <summary>The horizon that is being persisted; 0: none is.</summary>
    private ulong _horizonComing;

    private ulong OldestReadPoint => Math.Max(_file.Horizon, _horizonComing);

    /// <summary>Up to here a volume without a history window would be collected.</summary>
    public ulong Settled => Locked(() => Math.Min(_pins.Heard, _applied));

    /// <summary>Where the newest so many frames of the chain begin; 0: it has no more.</summary>
    public ulong StartOfNewest(int frames) => Locked(() => _core.Chain.Runs is var runs && runs.Count > frames ? runs[^frames].From : 0);

    /// <summary>Lets the horizon follow the history window up to the present VDL, without a writer.</summary>
    /// <param name="after">Time for the reads that a compute began before this segment was opened.</param>
    public void ReleaseVersions(TimeSpan after)
    {
        lock (_gate)
        {
            _pins.HearLater(_core.Vdl, after);
        }
    }

    /// <summary>Persists the collecting horizon, before anything below it goes; it never goes back. It moves only as far as the other copies know of no pin
    /// that this one has not heard of (<see cref="GrantHorizon"/>).</summary>
    public void PersistHorizon()
    {
        var room = _context.Space.Room.State;
        ulong windowStart = _context.Window is { IsSuspended: false } window ? window.Start : ulong.MaxValue;
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            _horizonAsked = 0;
            if (!_pins.IsDue(_file.Horizon, room, out ulong horizon, windowStart))
            {
                return;
            }

            if (_context.Options.Shape is { Copies: var copies, WriteQuorum: var quorum } && copies == quorum)
            {
                _horizonGranted = horizon;
            }

            ulong granted = Math.Min(horizon, _horizonGranted);
            if (granted < horizon)
            {
                _horizonAsked = horizon;
                PinsWanted.Set();
            }

            if (granted <= _file.Horizon)
            {
                return;
            }

            _horizonComing = granted;
        }

        try
        {
            Persist(_file with { Horizon = _horizonComing });
        }
        finally
        {
            lock (_gate)
            {
                if (_file.Horizon == _horizonComing)
                {
                    _pins.Moved();
                }

                _horizonComing = 0;
            }
        }
    }

    /// <summary>Moves the log's beginning behind some files at its front, to where a record begins.</summary>
    /// <param name="finished">Log files, oldest first.</param>
    /// <param name="flushed">What the page store would come back to after a crash.</param>
    /// <param name="limit">Of a file that ends at an LSN: it may go while more bytes than this are kept.</param>
    /// <returns>That file, and where the log begins; null when there is none.</returns>
    public (ulong File, ulong Base)? BeginLogBehind(IReadOnlyList<(ulong Sequence, int Size, ulong MaxEnd)> finished, ulong flushed, Func<ulong, long> limit)
    {
        using var change = _changes.EnterScope();

        // Another store may count since the caller has looked.
        flushed = PeekPages is null ? flushed : Math.Min(flushed, Pages.Flushed);
        if (Locked(() => LastRemovable(finished, flushed, limit)) is not { } last)
        {
            return null;
        }

        // The new beginning is durable before what was before it goes.
        if (last.End is { } end && end.To > _file.BaseEnd)
        {
            Persist(_file with { BaseEnd = end.To, BaseStart = end.RecordStart });
        }

        lock (_gate)
        {
            // Damage may have been found meanwhile: then the files stay, as after a crash at this point.
            if (LastRemovable(finished, flushed, limit) != last)
            {
                return null;
            }

            _core.Chain.Trim(last.File);
            return (last.File, _file.BaseEnd);
        }
    }

    /// <returns>The file, and where the chain would begin behind it (null: where it does now).</returns>
    private (ulong File, ChainEnd? End)? LastRemovable(IReadOnlyList<(ulong Sequence, int Size, ulong MaxEnd)> finished, ulong flushed, Func<ulong, long> limit)
    {
        long total = finished.Sum(f => (long)f.Size);
        var removable = new Stack<ulong>();
        ulong unneeded = 0;
        foreach (var (sequence, size, maxEnd) in finished)
        {
            if (total <= limit(maxEnd) || maxEnd > flushed || _damage.Count > 0 || _core.Chain.Waiting.Any(w => w.At.File <= sequence))
            {
                break;
            }

            removable.Push(sequence);
            unneeded = Math.Max(unneeded, maxEnd);
            total -= size;
        }

        foreach (ulong last in removable)
        {
            if (!_core.Chain.HasRunsUpTo(last))
            {
                return (last, null);
            }

            if (_core.Chain.TrimPoint(last) is { } end && end.To <= unneeded)
            {
                return (last, end);
            }
        }

        return null;
    }
}
