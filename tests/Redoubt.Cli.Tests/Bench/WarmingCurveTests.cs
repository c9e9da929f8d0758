using Redoubt.Tools.Bench.Cold;

namespace Redoubt.Cli.Tests.Bench;

public sealed class WarmingCurveTests
{
    [Theory]
    [InlineData(1.0, 80, 90, 100)]
    [InlineData(3.0, 10, 79, 80, 80, 80)]
    [InlineData(5.0, 10, 90, 90, 70, 90, 90, 90)]
    [InlineData(null, 10, 90, 90)]
    [InlineData(null, 90, 90, 70, 90)]
    public void A_compute_is_warm_from_the_first_second_after_which_it_stays_at_the_target(double? expected, params int[] tps)
    {
        var curve = new WarmingCurve(targetTps: 80, stay: 3);
        for (int second = 1; second <= tps.Length; second++)
        {
            curve.Add(second, tps[second - 1]);
        }

        Assert.Equal(expected, curve.WarmAt);
        Assert.Equal(tps[0], curve.FirstTps);
    }
}
