using Redoubt.Control.Load;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>Adds up the waits for each blocker.</summary>
internal sealed class BlockerSums
{
    private const int Shown = 20;

    /// <summary>More sessions than this that did the same are shown as one.</summary>
    private const int MostAlike = 3;

    private readonly Dictionary<Blocker, Sum> _sums = [];

    /// <param name="wait">Of a minute.</param>
    /// <param name="start">That minute's, in Unix seconds.</param>
    public void Add(LockWait wait, long start)
    {
        var sum = new Sum(wait.Count, start + wait.First, start + wait.Last + 1);
        _sums[wait.Blocker] = _sums.TryGetValue(wait.Blocker, out var before) ? before.Plus(sum) : sum;
    }

    public List<LockBlocker> Longest() =>
    [
        .. _sums.GroupBy(s => s.Key with { Pid = 0 }).SelectMany(Join).OrderByDescending(s => s.Value.Seconds).Take(Shown)
            .Select(s => new LockBlocker
            {
                Pid = s.Key.Pid,
                User = s.Key.User.Text,
                Application = s.Key.Application.Text,
                State = s.Key.State.Text,
                Query = s.Key.Query.Text,
                BlockedQuery = s.Key.Blocked.Text,
                WaitedSeconds = s.Value.Seconds,
                From = DateTimeOffset.FromUnixTimeSeconds(s.Value.From),
                To = DateTimeOffset.FromUnixTimeSeconds(s.Value.To),
            }),
    ];

    /// <summary>A session that accounts for a third of the waits of its like keeps its own entry.</summary>
    private static IEnumerable<KeyValuePair<Blocker, Sum>> Join(IGrouping<Blocker, KeyValuePair<Blocker, Sum>> alike)
    {
        var (count, total) = (alike.Count(), alike.Sum(s => s.Value.Seconds));
        return count <= MostAlike ? alike
            : alike.GroupBy(s => s.Value.Seconds * MostAlike >= total ? s.Key : alike.Key, s => s.Value)
                .Select(same => KeyValuePair.Create(same.Key, same.Aggregate((a, b) => a.Plus(b))));
    }

    private readonly record struct Sum(long Seconds, long From, long To)
    {
        public Sum Plus(Sum other) => new(Seconds + other.Seconds, Math.Min(From, other.From), Math.Max(To, other.To));
    }
}
