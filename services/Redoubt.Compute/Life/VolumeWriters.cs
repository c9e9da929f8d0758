using Redoubt.Compute.Configuration;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;

namespace Redoubt.Compute.Life;

/// <summary>Makes every writer of an agent, so that one which changes hands has the settings that its next owner expects.</summary>
internal static class VolumeWriters
{
    /// <summary>The writer is not started, and has no callbacks.</summary>
    public static VolumeWriter Create(
        OpenedVolume volume, IReadOnlyList<GrpcSegment> segments, ComputeOptions options, AgentMetrics metrics, ILogger logger) =>
        new(volume, options.Shape, segments, (long)options.LogWindowMb << 20, options.ShipmentsInFlight, metrics.Commit, logger)
        {
            LeaseMs = options.LeaseMs,
            HorizonAgeMs = options.HorizonAgeMs,
        };
}
