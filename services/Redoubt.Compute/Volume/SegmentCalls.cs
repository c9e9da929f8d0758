using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Volume;

/// <summary>Calls that combine several calls of an <see cref="ISegment"/>.</summary>
public static class SegmentCalls
{
    /// <summary>Returns the copy's state, after sending it the caller's configuration if that is newer.</summary>
    public static async Task<SegmentState> GetStateAsync(
        this ISegment segment, VolumeConfiguration? known, CancellationToken cancellationToken)
    {
        var state = await segment.GetStateAsync(cancellationToken).ConfigureAwait(false);
        return known.IsNewerThan(state.Configuration)
            ? await segment.ConfigureAsync(known!, cancellationToken).ConfigureAwait(false)
            : state;
    }
}
