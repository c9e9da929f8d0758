using Redoubt.Compute.Configuration;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Compute.Life;

/// <summary>Creates all of an agent's writers, so that a writer that changes owners has the settings that each expects.</summary>
internal static class VolumeWriters
{
    /// <summary>The writer is not started, and has no callbacks.</summary>
    public static VolumeWriter Create(
        OpenedVolume volume, IReadOnlyList<GrpcSegment> segments, ComputeOptions options, AgentMetrics metrics, ILogger logger) =>
        new(volume, options.Shape, segments, (long)options.LogWindowMb << 20, options.ShipmentsInFlight, metrics.Commit, logger)
        {
            LeaseMs = options.LeaseMs,
            HorizonAgeMs = options.HorizonAgeMs,
            Spans = Tracing.Commits.IsOn ? new CommitSpans(Tracing.Commits, CommitTrace.WriterOf(options.Volume, volume.Epoch)) : null,
        };
}
