using Microsoft.Extensions.Logging.Abstractions;
using Prometheus;
using Redoubt.Compute.Life;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;

namespace Redoubt.Compute.Tests.Failover;

/// <summary>A promotion's writer has no owner between the standby's stop and the primary's start.</summary>
public sealed class PromotedVolumeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_primary_hears_once_that_it_is_fenced_whether_that_was_before_or_after_it_took_the_writer(bool isBefore)
    {
        using var segment = new FakeSegment();
        var timings = new CommitTimings(Metrics.WithCustomRegistry(Metrics.NewCustomRegistry()));
        var opened = new OpenedVolume(2, RecoveredEnd.Nothing(1), [[]]);
        var writer = new VolumeWriter(opened, VolumeShape.ForCopies(1), [segment.Segment], 1 << 20, 2, timings, NullLogger.Instance)
        {
            LeaseMs = 10_000,
            HorizonAgeMs = 60_000,
        };
        await using var promoted = new PromotedVolume(writer, [segment.Segment], new WriterId("two"));
        if (isBefore)
        {
            writer.Fence(3, "storage-0");
        }

        Assert.Equal(isBefore, promoted.HasFailed);
        int heard = 0;
        writer.Fenced = _ => heard++;
        promoted.ForwardFailure();
        Assert.Equal(isBefore ? 1 : 0, heard);
        writer.Fence(3, "storage-0");
        Assert.Equal(1, heard);
    }
}
