using System.Diagnostics;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Shipping;

/// <content>What the copies say: moves the quorum and the VDL, reports it, drops what nobody needs any more, sends what was gathered meanwhile.</content>
public sealed partial class VolumeWriter : IVolumeOwner
{
    VolumeConfiguration? IVolumeOwner.Configuration
    {
        get
        {
            lock (_gate)
            {
                return _quorum.Configuration;
            }
        }
    }

    /// <summary>Acknowledged WAL that storage no longer has; null while there is none. <see cref="Broken"/> is told too.</summary>
    internal DroppedWal? LostWal { get; private set; }

    VolumeShape IVolumeOwner.Shape => _shape;

    TimeProvider IVolumeOwner.Time => TimeProvider.System;

    IEnumerable<ISegment> IVolumeOwner.CopiesOf(int group) => Streams[group].Select(stream => stream.Segment);

    void IVolumeOwner.Learn(VolumeConfiguration? configuration) => Learn(configuration);

    /// <summary>Sets <see cref="LostWal"/>, and fails all waits for durability with an <see cref="IOException"/>.</summary>
    void IVolumeOwner.Lose(DroppedWal wal)
    {
        var error = new IOException(wal.Problem);
        lock (_gate)
        {
            if (LostWal is not null || _fenced is not null)
            {
                return;
            }

            LostWal = wal;
            _waiters.ForEach(waiter => waiter.Reached.TrySetException(error));
            _waiters.Clear();
        }

        Broken?.Invoke(error);
    }

    /// <summary>A copy has answered a greeting: where its votes count, and where its sending continues.</summary>
    /// <exception cref="SegmentUnavailableException">They count nowhere.</exception>
    internal (Seat Seat, long Sequence) Resume(SegmentStream stream, SegmentState state, GroupLog log)
    {
        Learn(state.Configuration);
        lock (_gate)
        {
            var seat = _quorum.SeatOf(stream.Segment.Group, stream.Segment.Copy, state);
            if (!seat.Counts)
            {
                throw new SegmentUnavailableException(stream.Segment.Name, $"it does not count in quorums yet: {state.Message}");
            }

            _quorum.Acknowledge(stream.Segment.Group, seat, state.Scl);
            return (seat, log.SequenceAfter(state.Scl));
        }
    }

    /// <summary>False when the configuration has changed since the greeting.</summary>
    internal bool IsCurrent(Seat seat)
    {
        lock (_gate)
        {
            return _quorum.IsCurrent(seat);
        }
    }

    internal void Learn(VolumeConfiguration? configuration)
    {
        bool isNewer;
        lock (_gate)
        {
            isNewer = _quorum.Learn(configuration);
            Assign(_quorum.Configuration);
        }

        foreach (var stream in _streams.SelectMany(g => g))
        {
            stream.Segment.Follow(configuration);
            if (isNewer)
            {
                stream.Leave($"the volume has configuration {configuration!.Generation} now");
            }
        }
    }

    internal void Acknowledge(SegmentStream stream, Seat seat, Lsn scl, ulong confirmedUs)
    {
        int g = stream.Segment.Group;
        ulong moved = 0;
        bool shipped = false;
        lock (_gate)
        {
            if (_fenced is not null)
            {
                return;
            }

            // A connecting copy moves the quorum without reporting it; so compare with what was reported, not with what was.
            _quorum.Acknowledge(g, seat, scl.Value, confirmedUs);
            CompleteProofsLocked();
            TrimLocked(g);
            if (_groups[g].HasGathered && MayShip(g))
            {
                ShipLocked(g);
                shipped = true;
            }

            if (_quorum.Vdl > _reportedVdl)
            {
                moved = _reportedVdl = _quorum.Vdl;
                CompleteWaiters(moved);
            }
        }

        long movedAt = Spans is null ? 0 : Stopwatch.GetTimestamp();
        if (moved != 0)
        {
            VdlMoved?.Invoke(moved);
        }

        if (shipped)
        {
            Pump(g);
        }

        // Last, so that no commit waits for a span.
        Spans?.Reach(moved, movedAt);
    }

    private void Assign(VolumeConfiguration? configuration)
    {
        _holders.IsDivided = configuration.IsDivided();
        Array.ForEach(_streams[0], stream => stream.Assigned = configuration.AssignedTo(stream.Segment.Copy));
    }

    private void TrimLocked(int g)
    {
        ulong everyone = ulong.MaxValue;
        for (int copy = 0; copy < _shape.Copies; copy++)
        {
            everyone = Math.Min(everyone, _quorum.Position(g, copy));
        }

        ulong durable = _quorum.GroupDurable(g);
        long now = 0;
        while (_groups[g].Peek(_quorumSequence[g]) is { } shipment && shipment.End <= durable)
        {
            now = now == 0 ? Stopwatch.GetTimestamp() : now;
            _timings.AtQuorum(shipment, now);
            _rounds.Report(shipment.FramedAt, now);
            _quorumSequence[g]++;
        }

        _groups[g].Trim(everyone, durable, _window / 2 / _groups.Length);
        if (_waitingForRoom && KeptBytesLocked() < _window)
        {
            _waitingForRoom = false;
            _room.Release();
        }
    }

    private void CompleteWaiters(ulong vdl)
    {
        for (int i = _waiters.Count - 1; i >= 0; i--)
        {
            if (_waiters[i].Lsn <= vdl)
            {
                _waiters[i].Reached.TrySetResult();
                _waiters.RemoveAt(i);
            }
        }
    }
}
