namespace Redoubt.Tools.Bench.Cold;

/// <summary>Follows the throughput of a new compute, second by second, until it stays at a target.</summary>
/// <param name="targetTps">What counts as warm.</param>
/// <param name="stay">How many seconds in a row must reach the target.</param>
internal sealed class WarmingCurve(double targetTps, int stay)
{
    private int _streak;
    private double _streakBegan;

    public double? FirstTps { get; private set; }

    /// <summary>When the first second of the streak at the target ended; null until the streak is long enough.</summary>
    public double? WarmAt => _streak >= stay ? _streakBegan : null;

    /// <summary>Adds the throughput of the second that ended at this time.</summary>
    public void Add(double atSeconds, double tps)
    {
        FirstTps ??= tps;
        _streak = tps >= targetTps ? _streak + 1 : 0;
        if (_streak == 1)
        {
            _streakBegan = atSeconds;
        }
    }
}
