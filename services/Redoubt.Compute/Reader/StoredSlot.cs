using System.Diagnostics;
using Grpc.Core;
using Redoubt.Compute.Replica;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>One of the primary's replication slots, as read from storage.</summary>
/// <param name="End">The end of the durable WAL, as of which the slot was read.</param>
/// <param name="State">The contents of the slot's state file; empty if there is no such slot.</param>
/// <param name="LimitBytes">The most WAL that storage keeps for slots.</param>
internal sealed record StoredSlot(string Name, Lsn End, ReadOnlyMemory<byte> State, long LimitBytes)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    /// <summary>The LSN from which the slot needs WAL; invalid if the slot is missing or invalidated.</summary>
    public Lsn Restart => KeptFile.RestartOf(State.Span);

    /// <summary>
    /// Reads a slot as of <paramref name="atLeast"/> or later, and retries until storage can answer. A slot is reported as missing only as
    /// of an LSN that covers all WAL acknowledged before the call, so that a slot that was just created is found.
    /// </summary>
    public static async Task<StoredSlot> ReadAsync(VolumeWatch volume, string name, Lsn atLeast, CancellationToken cancellationToken)
    {
        (ulong Epoch, ulong End)? acknowledged = null;
        for (long began = Stopwatch.GetTimestamp(); ;)
        {
            await volume.LookAsync(cancellationToken).ConfigureAwait(false);
            if (acknowledged?.Epoch != volume.Epoch && volume.AcknowledgedAtMost is { } end)
            {
                // The bound is taken anew in each epoch, because a recovery may cut off WAL that was not yet durable.
                acknowledged = (volume.Epoch, end);
            }

            if (await AskAsync(volume, name, cancellationToken).ConfigureAwait(false) is { } slot && slot.End >= atLeast
                && (!slot.State.IsEmpty || slot.End.Value >= acknowledged?.End))
            {
                return slot;
            }

            var pause = FirstPause + (Stopwatch.GetElapsedTime(began) / 4);
            await Task.Delay(pause < LongestPause ? pause : LongestPause, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Why the slot can no longer be decoded; null if it can, as far as is known.</summary>
    public string? WhyGone(VolumeWatch volume) => this switch
    {
        { State.IsEmpty: true } => $"replication slot {Name} does not exist",
        { Restart.IsValid: false } => $"PostgreSQL has invalidated replication slot {Name}",
        _ when volume.HasLost(Restart) => $"storage no longer has the WAL from {Restart} on, which replication slot {Name} needs",
        _ => null,
    };

    private static async Task<StoredSlot?> AskAsync(VolumeWatch volume, string name, CancellationToken cancellationToken)
    {
        ulong vdl = volume.Vdl;
        if (vdl < VdlRecovery.FirstRecord || await volume.LocateAsync(vdl, cancellationToken).ConfigureAwait(false) is not [var at, ..])
        {
            return null;
        }

        foreach (var copy in volume.Candidates(0, at).Select(c => c.Segment))
        {
            try
            {
                var request = new GetSlotRequest
                {
                    Segment = copy.Id,
                    Epoch = volume.Epoch,
                    ReadPoint = at.At,
                    CompleteAt = at.GroupEnd,
                    Name = name,
                };
                var reply = await copy.Process.Client.GetSlotAsync(
                    request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
                return new StoredSlot(name, new Lsn(vdl), reply.State.Memory, (long)reply.LimitBytes);
            }
            catch (RpcException)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        return null;
    }
}
