using Redoubt.Compute.Volume;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Shipping;

/// <summary>What a writer does before it opens a log stream: it brings the copy to its configuration, epoch and truncations.</summary>
public static class Greeting
{
    /// <summary>Greets one copy.</summary>
    /// <param name="segment">The copy.</param>
    /// <param name="volume">As the writer has opened it.</param>
    /// <param name="configuration">The newest that the writer knows.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Its state. It may obey a newer writer, have a newer configuration, or not vote: then no stream is opened.</returns>
    public static async Task<SegmentState> RunAsync(
        ISegment segment, OpenedVolume volume, VolumeConfiguration? configuration, CancellationToken cancellationToken)
    {
        var state = await segment.GetStateAsync(configuration, cancellationToken).ConfigureAwait(false);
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
}
