using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Serves the needs of replicas: new durable WAL, old page versions, and a checkpoint to start from.</summary>
internal sealed class LedgerReplicas(LedgerState shared, LedgerHorizon horizon, LedgerStatus status)
{
    private volatile ushort _checkpointsAsked;
    private volatile byte _snapshotsAsked;
    private ManualResetEventSlim[] _followers = [];
    private ulong _followersKnow;

    /// <summary>Counters of the replicas' requests, which are sent to the writer.</summary>
    public ReplicaRequests Requests => new(_checkpointsAsked, _snapshotsAsked);

    /// <summary>True while a replica follows the log here. The writer is informed, and then sends its log here at once.</summary>
    public bool IsFollowed => Volatile.Read(ref _followers).Length > 0;

    /// <summary>Registers a replica that follows the log here. Its event is set whenever more WAL has become durable.</summary>
    public void AddFollower(ManualResetEventSlim more)
    {
        lock (shared.Gate)
        {
            _followers = [.. _followers, more];
            shared.WakeWriters();
        }
    }

    public void RemoveFollower(ManualResetEventSlim more)
    {
        lock (shared.Gate)
        {
            _followers = Array.FindAll(_followers, f => f != more);
            shared.WakeWriters();
        }
    }

    /// <summary>Takes a replica's read point and requests, and returns the segment's state.</summary>
    public AttendReply Attend(AttendRequest request)
    {
        // The only copy that had heard this from the writer may have gone with it, and the replica's reads wait for that log.
        if (request.DurableEnd != 0 && shared.Locked(() => HearFromReplicaLocked(request)))
        {
            shared.Kick();
        }

        lock (shared.Gate)
        {
            // Pins of bases and restores go when their work is done.
            bool showsSnapshot = request.Moment != 0
                && shared.File.Pins.Exists(p => p.At == request.Moment && p.Holds() && (p.NeededBy.Length == 0 || p.IsOfStream()));
            if (request.ReadPoint != 0 && !showsSnapshot)
            {
                shared.Reads.Hold(request.Replica, request.ReadPoint, request.Xmin);
            }

            if (request.WantsStandbySnapshot)
            {
                _snapshotsAsked++;
                shared.WakeWriters();
            }

            if (request.WantsCheckpoint)
            {
                AskForCheckpointLocked();
            }

            ulong oldest = showsSnapshot ? Math.Min(horizon.OldestReadPoint, request.Moment) : horizon.OldestReadPoint;
            return new AttendReply { State = status.StateLocked(), Horizon = oldest };
        }
    }

    public void AskForCheckpoint()
    {
        lock (shared.Gate)
        {
            AskForCheckpointLocked();
        }
    }

    internal void WakeFollowers()
    {
        if (!IsFollowed)
        {
            return;
        }

        ManualResetEventSlim[] woken;
        lock (shared.Gate)
        {
            woken = shared.Core.ApplyLimit == _followersKnow ? [] : _followers;
            _followersKnow = shared.Core.ApplyLimit;
        }

        Array.ForEach(woken, static more => more.Set());
    }

    private bool HearFromReplicaLocked(AttendRequest request)
    {
        ulong before = shared.Core.Vdl;
        shared.Core.HearVdl(request.DurableEpoch, request.DurableEnd, request.DurableEnd);
        return shared.Core.Vdl > before;
    }

    private void AskForCheckpointLocked()
    {
        _checkpointsAsked++;
        shared.WakeWriters();
    }
}
