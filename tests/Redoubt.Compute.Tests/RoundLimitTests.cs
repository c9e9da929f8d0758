using System.Diagnostics;
using Redoubt.Compute.Shipping;

namespace Redoubt.Compute.Tests;

/// <summary>When commits overlap their rounds.</summary>
public sealed class RoundLimitTests
{
    [Fact]
    public void Commits_overlap_while_no_recent_round_was_quick()
    {
        var limit = new RoundLimit(RoundLimit.Automatic);
        Assert.Equal((true, 256), After(limit, second: 100, roundMs: 2));
        Assert.Equal((false, 2), After(limit, second: 101, roundMs: 0.3));

        // A busy moment is not a distant zone.
        Assert.Equal((false, 2), After(limit, second: 102, roundMs: 5));
        Assert.Equal((false, 2), After(limit, second: 135, roundMs: 5));
        Assert.Equal((true, 256), After(limit, second: 170, roundMs: 5));
    }

    [Theory]
    [InlineData(1, 10, false)]
    [InlineData(8, 0.1, true)]
    public void A_setting_holds_whatever_the_rounds_take(int setting, double roundMs, bool overlaps) =>
        Assert.Equal((overlaps, setting), After(new RoundLimit(setting), second: 100, roundMs));

    private static (bool Overlaps, int Shipments) After(RoundLimit limit, int second, double roundMs)
    {
        long now = second * Stopwatch.Frequency;
        limit.Report(now - (long)(roundMs * Stopwatch.Frequency / 1000), now);
        return (limit.Overlaps, limit.Shipments);
    }
}
