using System.Diagnostics;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// Finds where a replica begins: at the VDL, replaying from a <see cref="StandbySnapshot"/> that the primary is asked for, by way of storage. The last checkpoint
/// serves as well when it is near, or when no primary answers.
/// </summary>
/// <param name="volume">Knows storage.</param>
/// <param name="status">Told what it waits for.</param>
/// <param name="isAgain">A start has failed: a snapshot is asked for, however near the checkpoint is.</param>
/// <param name="logger">For who reads log.</param>
internal sealed class StartingPoint(VolumeWatch volume, AgentStatus status, bool isAgain, ILogger logger)
{
    /// <summary>So much log is replayed sooner than a snapshot comes: most records bring a page that is not here yet.</summary>
    private const ulong Near = 64 << 10;
    private const int AskAgainMs = 250;
    private const int PauseMs = 10;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>So long it takes until the checkpoint that a new archive's writer asks for has come by way of the archive.</summary>
    private static readonly TimeSpan FollowerPatience = TimeSpan.FromSeconds(4);
    private readonly StandbySnapshot _snapshot = new();

    /// <summary>Waits until there is one.</summary>
    /// <exception cref="OutdatedReplicaException">Log was removed sooner than it was read.</exception>
    public async Task<ReplicaStart> FindAsync(CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        var control = await ControlAsync(cancellationToken).ConfigureAwait(false);
        using var tail = new LogTail(volume, control.Lsn, logger);
        for (; !_snapshot.End.IsValid; control = await ControlAsync(cancellationToken).ConfigureAwait(false))
        {
            bool hasCheckpoint = control.LastOnlineCheckpointStart.IsValid, isLate = Stopwatch.GetElapsedTime(began) > Patience;
            if ((isLate || volume.IsIdle) && status.Follow is null && EndsWithShutdown(control))
            {
                // The primary sleeps. No transaction runs at its last record, which the replica's own checkpoint stands for.
                return new ReplicaStart(control, [control.BeginStandbyThatStays(DateTimeOffset.UtcNow)]);
            }

            if (hasCheckpoint && control.LastOnlineCheckpointRedo.Value >= volume.LogStart && (isLate || (!isAgain && control.Lsn - control.LastOnlineCheckpointRedo < Near)))
            {
                return new ReplicaStart(control, []);
            }

            if (Stopwatch.GetElapsedTime(began) > FollowerPatience && status.Follow is { HasLooked: true })
            {
                control = await ControlAsync(cancellationToken).ConfigureAwait(false);
                return new ReplicaStart(control, [control.BeginStandbyThatStays(DateTimeOffset.UtcNow)]) { IsInterim = true };
            }

            if (isLate)
            {
                status.Set(ProcessStates.Recovering, "the WAL has no checkpoint that a replica can begin with: waiting for a primary");
            }

            // A young volume gets its first checkpoint too, so that its replicas can start again without a primary.
            var asking = volume.LookAsync(cancellationToken, wantsCheckpoint: !hasCheckpoint, wantsSnapshot: true);
            Follow(tail);
            await asking.ConfigureAwait(false);
        }

        return new ReplicaStart(control, control.BeginStandbyWith(_snapshot, DateTimeOffset.UtcNow));
    }

    private static bool EndsWithShutdown(ControlState control) =>
        control.LastCheckpointStart.IsValid && control.LastCheckpointStart == control.LastRecordStart
        && control.LastCheckpointStart != control.LastOnlineCheckpointStart;

    private void Follow(LogTail tail)
    {
        for (long until = Environment.TickCount64 + AskAgainMs; !_snapshot.End.IsValid && Environment.TickCount64 < until;)
        {
            tail.Receive(PauseMs);
            while (tail.TryTake(out var entry))
            {
                if (entry.Kind == LogEntryKind.WalRecord)
                {
                    _snapshot.Follow(new WalRecord(entry.Start, entry.End, entry.Body));
                }
            }
        }
    }

    /// <summary>The counters at the VDL, which is not before a snapshot that was seen.</summary>
    private Task<ControlState> ControlAsync(CancellationToken cancellationToken) =>
        ControlAsync(volume, status, _snapshot.End, cancellationToken);

    /// <summary>The counters at the VDL, once that has reached a position.</summary>
    public static async Task<ControlState> ControlAsync(
        VolumeWatch volume, AgentStatus status, Lsn atLeast, CancellationToken cancellationToken)
    {
        while (true)
        {
            await volume.LookAsync(cancellationToken).ConfigureAwait(false);
            ulong vdl = volume.Vdl;
            if (vdl >= Math.Max(VdlRecovery.FirstRecord, atLeast.Value) && await volume.ControlAsync(vdl, cancellationToken).ConfigureAwait(false) is { } control)
            {
                if (control.ForeignTimeline is not null)
                {
                    status.Set(ProcessStates.AwaitingCutover, "waiting for the cutover of the physical import");
                    await Task.Delay(AskAgainMs, cancellationToken).ConfigureAwait(false);
                    continue;
                }

                if (control.Lsn.Value < vdl)
                {
                    control.MoveTo(new Lsn(vdl), control.Lsn); // the last records are other groups'
                }

                return control;
            }

            status.Set(ProcessStates.Recovering, "waiting for storage to report where the WAL ends");
            await Task.Delay(PauseMs, cancellationToken).ConfigureAwait(false);
        }
    }
}
