using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <content>What replicas ask: durable log as it comes, versions that are kept for them, a checkpoint to start from.</content>
internal sealed partial class SegmentLedger
{
    private TaskCompletionSource? _moreDurable;
    private uint _checkpointsAsked;
    private int _followers;

    /// <summary>How many checkpoints replicas have asked for since the process started; told to the writer, who has them made.</summary>
    public uint CheckpointsAsked => Volatile.Read(ref _checkpointsAsked);

    /// <summary>True while a replica follows the log here; told to the writer, whose log then comes here at once.</summary>
    public bool IsFollowed => Volatile.Read(ref _followers) > 0;

    /// <summary>Completes when more log may have become durable than there is now.</summary>
    public Task WhenMoreIsDurable
    {
        get
        {
            var mine = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _moreDurable, mine, null) ?? mine).Task;
        }
    }

    /// <summary>Replicas begin (1) or end (-1) to follow the log here.</summary>
    public void Followed(int change)
    {
        lock (_gate)
        {
            _followers += change;
            WakeWriters();
        }
    }

    /// <summary>A replica tells from where on it reads, and hears how the segment is.</summary>
    /// <param name="replica">Its name.</param>
    /// <param name="readPoint">Versions from there on are kept for it; 0: none are.</param>
    /// <param name="wantsCheckpoint">The writer is told at once.</param>
    /// <param name="xmin">The primary keeps rows for its queries from this transaction on; 0: none.</param>
    public AttendReply Attend(string replica, ulong readPoint, bool wantsCheckpoint, ulong xmin = 0)
    {
        lock (_gate)
        {
            if (readPoint != 0)
            {
                _pins.Hold(replica, readPoint, xmin);
            }

            if (wantsCheckpoint)
            {
                AskForCheckpointLocked();
            }

            return new AttendReply { State = StateLocked(), Horizon = OldestReadPoint };
        }
    }

    /// <summary>Has the writer make a checkpoint, if there is one.</summary>
    public void AskForCheckpoint()
    {
        lock (_gate)
        {
            AskForCheckpointLocked();
        }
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
                : throw new HorizonException($"{_context.Name} keeps the log from {new Lsn(_core.Chain.Base)} on, a replica asks for {new Lsn(after)}");
        }
    }
}
