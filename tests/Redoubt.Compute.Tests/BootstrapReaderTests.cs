using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>Every start reads the catalog of files from one copy, and that may be any.</summary>
[Slow]
public sealed class BootstrapReaderTests
{
    [Fact]
    public async Task A_copy_that_takes_the_question_and_says_nothing_does_not_hold_up_a_start()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        await volume.StartAgentAsync("compute");
        var state = await volume.WhenStorageAsync(0, 0, "its log", s => s.GroupVdl > 0 && s.Applied >= s.GroupVdl);
        using var silent = new FakeSegment();
        using var process = volume.Connect(0);
        var targets = new FixedTargets(silent.Target, new ReadTarget(volume.Segment(process, 0), new SegmentLatency(), Behind: 0))
        {
            Epoch = state.Epoch, At = new GroupPosition(state.Vdl, state.GroupVdl),
        };
        var began = FairClock.Now;
        var data = await new BootstrapReader(targets, 1, fetcher: null!, NullLogger.Instance).ReadAsync(TestContext.Current.CancellationToken);
        Assert.NotEmpty(data.Forks);
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 6);
    }
}
