using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <content>What replicas ask: durable log as it comes, versions that are kept for them, something to start from.</content>
internal sealed partial class SegmentLedger
{
    private volatile ushort _checkpointsAsked;
    private volatile byte _snapshotsAsked;
    private ManualResetEventSlim[] _followers = [];
    private ulong _followersKnow;

    /// <summary>Told to the writer, who has them made.</summary>
    public ReplicaRequests Requests => new(_checkpointsAsked, _snapshotsAsked);

    /// <summary>True while a replica follows the log here; told to the writer, whose log then comes here at once.</summary>
    public bool IsFollowed => Volatile.Read(ref _followers).Length > 0;

    /// <summary>A replica begins to follow the log here; its event is set whenever more has become durable.</summary>
    public void AddFollower(ManualResetEventSlim more)
    {
        lock (_gate)
        {
            _followers = [.. _followers, more];
            WakeWriters();
        }
    }

    /// <summary>Ends what <see cref="AddFollower"/> began.</summary>
    public void RemoveFollower(ManualResetEventSlim more)
    {
        lock (_gate)
        {
            _followers = Array.FindAll(_followers, f => f != more);
            WakeWriters();
        }
    }

    /// <summary>A replica tells from where on it reads, and hears how the segment is.</summary>
    public AttendReply Attend(AttendRequest request)
    {
        // The only copy that had heard this from the writer may have gone with it, and the replica's reads wait for that log.
        if (request.DurableEnd != 0 && Locked(() => HearFromReplicaLocked(request)))
        {
            _kick();
        }

        lock (_gate)
        {
            // Pins of bases and restores go when their work is done.
            bool showsSnapshot = request.Moment != 0
                && _file.Pins.Exists(p => p.At == request.Moment && p.Holds() && (p.NeededBy.Length == 0 || p.IsOfStream()));
            if (request.ReadPoint != 0 && !showsSnapshot)
            {
                _pins.Hold(request.Replica, request.ReadPoint, request.Xmin);
            }

            if (request.WantsStandbySnapshot)
            {
                _snapshotsAsked++;
                WakeWriters();
            }

            if (request.WantsCheckpoint)
            {
                AskForCheckpointLocked();
            }

            return new AttendReply { State = StateLocked(), Horizon = showsSnapshot ? Math.Min(OldestReadPoint, request.Moment) : OldestReadPoint };
        }
    }

    private bool HearFromReplicaLocked(AttendRequest request)
    {
        ulong before = _core.Vdl;
        _core.HearVdl(request.DurableEpoch, request.DurableEnd, request.DurableEnd);
        return _core.Vdl > before;
    }

    /// <summary>Has the writer make a checkpoint, if there is one.</summary>
    public void AskForCheckpoint()
    {
        lock (_gate)
        {
            AskForCheckpointLocked();
        }
    }

    private void WakeFollowers()
    {
        if (!IsFollowed)
        {
            return;
        }

        ManualResetEventSlim[] woken;
        lock (_gate)
        {
            woken = _core.ApplyLimit == _followersKnow ? [] : _followers;
            _followersKnow = _core.ApplyLimit;
        }

        Array.ForEach(woken, static more => more.Set());
    }

    private void AskForCheckpointLocked()
    {
        _checkpointsAsked++;
        WakeWriters();
    }

    /// <summary>Runs of the chain that end above a position, about so many bytes; entries of them that end above <paramref name="limit"/> are not known to be
    /// durable.</summary>
    /// <exception cref="HorizonException">The log from there on is not kept any more.</exception>
    public List<LogRun> DurableRuns(ulong after, long bytes, out ulong limit)
    {
        lock (_gate)
        {
            limit = _core.ApplyLimit;
            return after >= _core.Chain.Base ? limit <= after ? [] : RunsAfter(after, limit, bytes)
                : throw new HorizonException($"{_context.Name} keeps WAL from {new Lsn(_core.Chain.Base)} on, a replica asks for {new Lsn(after)}");
        }
    }
}
