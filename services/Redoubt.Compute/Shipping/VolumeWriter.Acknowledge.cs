using System.Diagnostics;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Shipping;

/// <content>What the copies say: moves the quorum and the VDL, reports it, drops what nobody needs any more, sends what was gathered meanwhile.</content>
public sealed partial class VolumeWriter
{
    /// <summary>A copy connects with this SCL: where its sending continues.</summary>
    /// <exception cref="SegmentUnavailableException">Another process holds its place.</exception>
    internal long Resume(SegmentStream stream, Member? place, GroupLog log, ulong scl)
    {
        lock (_gate)
        {
            if (!IsMemberLocked(stream, place))
            {
                throw new SegmentUnavailableException(stream.Segment.Name, "another process holds this copy now");
            }

            _quorum.Acknowledge(stream.Segment.Group, stream.Segment.Copy, scl);
            return log.SequenceAfter(scl);
        }
    }

    /// <summary>A copy says who holds which place of its group. What a process acknowledged that was replaced counts no more: whoever follows may lack it.</summary>
    internal void Learn(int group, IEnumerable<Member> members)
    {
        foreach (var member in members)
        {
            var stream = _streams[group][member.Copy];
            stream.Segment.Follow(member);
            lock (_gate)
            {
                if (!member.IsNewer(_members[group][member.Copy]))
                {
                    continue;
                }

                _members[group][member.Copy] = member;
                _quorum.Acknowledge(group, (int)member.Copy, 0);
            }

            stream.Leave($"{stream.Segment.Name} is another process now");
        }
    }

    /// <summary>False when another process holds the copy than the one that was greeted.</summary>
    internal bool IsMember(SegmentStream stream, Member? place)
    {
        lock (_gate)
        {
            return IsMemberLocked(stream, place);
        }
    }

    private bool IsMemberLocked(SegmentStream stream, Member? place) => Membership.IsCurrent(place, _members[stream.Segment.Group][stream.Segment.Copy]);

    internal void Acknowledge(SegmentStream stream, Member? place, Lsn scl)
    {
        int g = stream.Segment.Group;
        ulong moved = 0;
        bool shipped = false;
        lock (_gate)
        {
            if (_fenced is not null || !IsMemberLocked(stream, place))
            {
                return;
            }

            // A connecting copy moves the quorum without reporting it; so compare with what was reported, not with what was.
            _quorum.Acknowledge(g, stream.Segment.Copy, scl.Value);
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

        if (moved != 0)
        {
            VdlMoved?.Invoke(moved);
        }

        if (shipped)
        {
            Pump(g);
        }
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
