using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Volume;

/// <summary>Calls that are made of those of an <see cref="ISegment"/>.</summary>
public static class SegmentCalls
{
    /// <summary>The copy's state, after it has stored the caller's configuration if it lacked that.</summary>
    public static async Task<SegmentState> GetStateAsync(
        this ISegment segment, VolumeConfiguration? known, CancellationToken cancellationToken)
    {
        var state = await segment.GetStateAsync(cancellationToken).ConfigureAwait(false);
        return known.IsNewerThan(state.Configuration)
            ? await segment.ConfigureAsync(known!, cancellationToken).ConfigureAwait(false)
            : state;
    }
}
