using System.Numerics;

namespace Redoubt.Load.Samples;

/// <summary>The samples of one run in one minute: the unit that is sent, stored and merged. Versions of it only grow.</summary>
/// <param name="Number">Minutes since 1970.</param>
public sealed record Minute(Run Run, long Number)
{
    /// <summary>Bit i is set when second i was sampled.</summary>
    public ulong Sampled { get; init; }

    /// <summary>Whether the activities still have their seconds. It is false once they have been added up for an hour file.</summary>
    public bool HasSeconds { get; init; } = true;

    public SampleLimits Limits { get; init; }

    public RunEnd End { get; init; }

    /// <summary>The second at which the run ends, or else the one at which it last fell asleep.</summary>
    public int EndSecond { get; init; }

    public IReadOnlyList<Activity> Activities { get; init; } = [];

    public IReadOnlyList<LockWait> LockWaits { get; init; } = [];

    /// <summary>The counters, in the order of time. Each belongs to a sample, so it needs no part in <see cref="Progress"/>.</summary>
    internal IReadOnlyList<Reading> Readings { get; init; } = [];

    /// <summary>Orders the versions of a minute: the one with the larger number has all that the other has.</summary>
    /// <remarks>After a wake a sample counts twice, so that it outweighs the end that it takes back.</remarks>
    public int Progress => (BitOperations.PopCount(Sampled) * (Limits.HasFlag(SampleLimits.Woke) ? 2 : 1))
        + BitOperations.PopCount((uint)Limits) + (End == RunEnd.None ? 0 : 1);

    /// <summary>Keeps the fullest version of each run's minute, sorted by time. Of equal versions, one with seconds is preferred.</summary>
    public static List<Minute> Merge(IEnumerable<Minute> versions) =>
    [
        .. versions.GroupBy(m => (m.Number, m.Run.Id))
            .Select(same => same.MaxBy(m => (2 * m.Progress) + (m.HasSeconds ? 1 : 0))!)
            .OrderBy(m => m.Number).ThenBy(m => m.Run.Id),
    ];
}
