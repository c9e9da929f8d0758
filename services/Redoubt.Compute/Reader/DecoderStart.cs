using Redoubt.Compute.Life;
using Redoubt.Compute.Replica;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>
/// Finds where a decoder's replay begins (docs/decisions/0147). It can always begin at the slot's restart LSN, without a primary: the
/// transactions that ran there have ended, and all later ones are replayed whole. If that is far back, it begins as any replica does.
/// </summary>
internal sealed class DecoderStart(VolumeWatch volume, AgentStatus status, ILogger logger)
{
    /// <summary>Up to this much WAL is replayed instead of asking the primary for a snapshot.</summary>
    private const ulong Near = 4 << 20;
    private const int PrimaryTimeoutMs = 2_000;
    private const int LookAgainMs = 250;
    private const int PauseMs = 10;

    /// <summary>Waits until a starting point exists.</summary>
    /// <exception cref="OutdatedReplicaException">Storage does not have the WAL from <paramref name="restart"/> on.</exception>
    public async Task<ReplicaStart> FindAsync(Lsn restart, CancellationToken cancellationToken)
    {
        var control = await StartingPoint.ControlAsync(volume, status, restart, cancellationToken).ConfigureAwait(false);

        // A later shutdown checkpoint is a valid start too: only prepared transactions outlive it, and their state files are complete.
        bool endedCleanly = control.LastCheckpointStart != control.LastOnlineCheckpointStart && control.LastCheckpointStart > restart;
        Lsn from = endedCleanly ? control.LastCheckpointStart : restart;
        bool asksPrimary = control.Lsn - from > Near && !volume.IsIdle;
        return (asksPrimary ? await TryAtEndAsync(control.Lsn, cancellationToken).ConfigureAwait(false) : null)
            ?? await FromAsync(from, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Whether an entry rules out a start at the end. With subtransactions missing, PostgreSQL would refuse connections until their
    /// transaction ends. A catalog rewrite in progress has logged mappings that storage does not have as a file yet.
    /// </summary>
    private static bool IsObstacle(in TailEntry entry)
    {
        if (entry.Kind != LogEntryKind.WalRecord)
        {
            // XLogRecord: xl_rmid at 17. So many locks that they come in parts are not looked through.
            return entry.Kind.IsPart() && !entry.ContinuesRecord && entry.Body[17] == RmgrId.Standby;
        }

        var record = new WalRecord(entry.Start, entry.End, entry.Body);
        return StandbySnapshot.IsOverflowed(record) || StandbySnapshot.LocksCatalog(record);
    }

    private async Task<ReplicaStart?> TryAtEndAsync(Lsn end, CancellationToken cancellationToken)
    {
        var snapshot = new StandbySnapshot();
        using var tail = new LogTail(volume, end, logger);
        for (long began = Environment.TickCount64, askAt = began; !snapshot.End.IsValid;)
        {
            if (Environment.TickCount64 - began > PrimaryTimeoutMs)
            {
                return null;
            }

            if (Environment.TickCount64 >= askAt)
            {
                await volume.LookAsync(cancellationToken, wantsSnapshot: true).ConfigureAwait(false);
                askAt = Environment.TickCount64 + LookAgainMs;
            }

            tail.Receive(PauseMs);
            while (!snapshot.End.IsValid && tail.TryTake(out var entry))
            {
                if (IsObstacle(entry))
                {
                    return null;
                }

                if (entry.Kind == LogEntryKind.WalRecord)
                {
                    snapshot.Follow(new WalRecord(entry.Start, entry.End, entry.Body));
                }
            }
        }

        var control = await StartingPoint.ControlAsync(volume, status, snapshot.End, cancellationToken).ConfigureAwait(false);
        return new ReplicaStart(control, control.BeginStandbyWith(snapshot, DateTimeOffset.UtcNow));
    }

    /// <summary>A restart LSN is a record that names the running transactions; that of a new slot is just before one.</summary>
    private async Task<ReplicaStart> FromAsync(Lsn from, CancellationToken cancellationToken)
    {
        using var tail = new LogTail(volume, from, logger);
        for (long lookAt = Environment.TickCount64 + LookAgainMs; ;)
        {
            tail.Receive(PauseMs);
            while (tail.TryTake(out var entry))
            {
                if (entry.Kind == LogEntryKind.WalRecord && ControlState.CanBeginStandby(new WalRecord(entry.Start, entry.End, entry.Body)))
                {
                    var control = await StartingPoint.ControlAsync(volume, status, entry.End, cancellationToken).ConfigureAwait(false);
                    var leadIn = control.BeginStandbyFrom(new WalRecord(entry.Start, entry.End, entry.Body), DateTimeOffset.UtcNow);
                    return new ReplicaStart(control, leadIn);
                }
            }

            if (Environment.TickCount64 >= lookAt)
            {
                await volume.LookAsync(cancellationToken).ConfigureAwait(false);
                lookAt = Environment.TickCount64 + LookAgainMs;
            }
        }
    }
}
