using Redoubt.Compute.Configuration;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;

namespace Redoubt.Compute.Pages;

/// <summary>The writer's own knowledge of its segments.</summary>
public sealed class ReadTargets(VolumeWriter writer, OwnZone zone) : IReadTargets
{
    private readonly SegmentLatency[][] _latencies = [.. writer.Streams.Select(g => g.Select(_ => new SegmentLatency()).ToArray())];

    /// <inheritdoc/>
    public ulong Epoch => writer.Volume.Epoch;

    /// <inheritdoc/>
    public Task WhenChanged => writer.WhenStreamsChange;

    /// <inheritdoc/>
    public GroupPosition ReadPoint(int group) => writer.PageReadPoint(group);

    /// <inheritdoc/>
    public GroupPosition ReadPoint(int group, ReadOnlySpan<byte> keys, ulong atLeast) => writer.PageReadPoint(group, atLeast);

    /// <inheritdoc/>
    public List<ReadTarget> Candidates(int group, GroupPosition readPoint)
    {
        var found = new List<ReadTarget>(writer.Streams[group].Count);
        for (int copy = 0; copy < writer.Streams[group].Count; copy++)
        {
            var stream = writer.Streams[group][copy];
            if (stream.IsConnected && writer.Scl(group, copy) >= readPoint.GroupEnd)
            {
                // One that is still copying pages refuses most reads, so it is asked last.
                var target = ReadTarget.Of(stream.Segment, _latencies[group][copy], stream.LacksPages ? 0 : stream.Applied, readPoint);
                found.Add(target with { Holds = stream.Assigned, IsInZone = zone.Is(stream.Segment.Zone) });
            }
        }

        ReadOrder.Sort(found);
        return found;
    }
}

/// <summary>A segment that can serve a read.</summary>
/// <param name="Segment">It.</param>
/// <param name="Latency">How quick it has been.</param>
/// <param name="Behind">Log that it has to apply before it can answer, bytes.</param>
public readonly record struct ReadTarget(GrpcSegment Segment, SegmentLatency Latency, ulong Behind)
{
    /// <summary>The partitions whose pages it serves.</summary>
    public Partitions Holds { get; init; } = Partitions.All;

    /// <summary>It is known to be in the compute's zone.</summary>
    internal bool IsInZone { get; init; }

    /// <summary>Its number in its group.</summary>
    internal int Copy { get; init; }

    /// <summary>Another holder of its pages is nearer.</summary>
    internal bool IsFar { get; init; }

    /// <summary>It answers, is not overloaded, and has little to apply.</summary>
    internal bool IsWell { get; init; }

    /// <summary>It comes first only to be measured again, and is not waited for longer than the next one would be.</summary>
    internal bool IsTrial { get; init; }

    /// <summary>One that has applied its log up to a position.</summary>
    public static ReadTarget Of(GrpcSegment segment, SegmentLatency latency, ulong applied, GroupPosition readPoint) =>
        new(segment, latency, readPoint.GroupEnd > applied ? readPoint.GroupEnd - applied : 0) { Copy = segment.Copy };
}
