using Redoubt.Compute.Volume;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Shipping;

/// <summary>A writer's handshake before it opens a log stream. It brings a copy to its configuration, epoch and truncations.</summary>
public static class Greeting
{
    /// <summary>How often <see cref="LocateAsync"/> is called for a copy that cannot be greeted, at most.</summary>
    public static readonly TimeSpan LocateEvery = TimeSpan.FromSeconds(1);

    /// <returns>
    /// The copy's state, and the run of its process that was checked. The state may show that the copy obeys a newer writer, has a newer
    /// configuration, or does not vote. The caller then opens no stream.
    /// </returns>
    /// <exception cref="SegmentUnavailableException">The copy does not answer, or <see cref="DroppedWal"/> does not admit it.</exception>
    internal static async Task<(SegmentState State, ulong Run)> GreetAsync(
        ISegment segment, IVolumeOwner writer, GroupLog log, CancellationToken cancellationToken)
    {
        var dropped = new DroppedWal(writer, log, segment.Group);
        var state = await segment.GetStateAsync(writer.Configuration, cancellationToken).ConfigureAwait(false);
        await dropped.AdmitAsync(segment, state, cancellationToken).ConfigureAwait(false);
        return (await FinishAsync(segment, state, writer.Volume, cancellationToken).ConfigureAwait(false), state.Run);
    }

    private static async Task<SegmentState> FinishAsync(
        ISegment segment, SegmentState state, OpenedVolume volume, CancellationToken cancellationToken)
    {
        if (state is not { Joined: true, Vote.Generation: var generation })
        {
            return state;
        }

        if (state.Epoch < volume.Epoch)
        {
            state = await segment.OpenEpochAsync(volume.Epoch, generation, cancellationToken).ConfigureAwait(false);
        }

        if (state.Epoch == volume.Epoch && !state.Truncations.Any(t => t.Epoch == volume.Epoch))
        {
            var history = volume.Histories[segment.Group];
            state = await segment.TruncateAsync(history[^1], [.. history.SkipLast(1)], generation, cancellationToken).ConfigureAwait(false);
        }

        return state;
    }

    /// <summary>
    /// Asks another copy for the address of a copy that cannot be greeted. Copies do not store addresses, so one that has restarted may
    /// learn a member's address only after the writer has greeted it.
    /// </summary>
    /// <param name="lost">The unreachable copy. From now on it is called at the address that the other copy knows, if any.</param>
    /// <param name="other">A copy that has a log stream.</param>
    public static async Task LocateAsync(ISegment lost, ISegment other, CancellationToken cancellationToken)
    {
        try
        {
            lost.Follow((await other.GetStateAsync(cancellationToken).ConfigureAwait(false)).Configuration);
        }
        catch (Exception e) when (e is SegmentUnavailableException or OperationCanceledException)
        {
            // The lookup is repeated after the next failed greeting.
        }
    }
}
