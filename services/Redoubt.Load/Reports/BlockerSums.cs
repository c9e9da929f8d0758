using Redoubt.Control.Load;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>
/// Adds up the time that sessions have waited for each blocker. In the result, a blocker is a session with one state and statement,
/// whichever statements it has blocked.
/// </summary>
internal sealed class BlockerSums
{
    /// <summary>The most blockers in a report, and the most further blocked statements that one of them lists.</summary>
    private const int Shown = 20, MostAlsoBlocked = 10;

    /// <summary>
    /// If more sessions than this blocked with the same role, application, state and statement, they are shown as one group.
    /// </summary>
    private const int MostAlike = 3;

    private readonly Dictionary<Blocker, Sum> _sums = [];

    /// <param name="start">The start of the wait's minute, in Unix seconds.</param>
    public void Add(LockWait wait, long start)
    {
        var sum = new Sum(wait.Blocker.Pid, wait.Blocker.Blocked, wait.Count, start + wait.First, start + wait.Last + 1);
        _sums[wait.Blocker] = _sums.TryGetValue(wait.Blocker, out var before) ? before.Plus(sum) : sum;
    }

    /// <summary>A blocker's entry in a report. <paramref name="from"/> and <paramref name="to"/> are in Unix seconds.</summary>
    public static LockBlocker Describe(Blocker blocker, long seconds, long from, long to) => new()
    {
        Pid = blocker.Pid,
        User = blocker.User.Text,
        Application = blocker.Application.Text,
        State = blocker.State.Text,
        Query = blocker.Query.Text,
        BlockedQuery = blocker.Blocked.Text,
        WaitedSeconds = seconds,
        From = DateTimeOffset.FromUnixTimeSeconds(from),
        To = DateTimeOffset.FromUnixTimeSeconds(to),
    };

    /// <summary>The blockers that were waited for longest. Each names the statement that it blocked most, and then the others.</summary>
    public List<LockBlocker> Longest(QueryNames names) =>
    [
        .. _sums.GroupBy(s => s.Key with { Pid = 0, Query = names.NameOf(s.Key.Query), Blocked = Term.Other }, s => s.Value)
            .SelectMany(BySession).OrderByDescending(Seconds).Take(Shown).Select(sums =>
            {
                var blocked = sums.GroupBy(s => names.NameOf(s.Blocked)).OrderByDescending(Seconds).Select(same => same.Key).ToList();
                return Describe(sums.Key with { Blocked = blocked[0] }, Seconds(sums), sums.Min(s => s.From), sums.Max(s => s.To)) with
                {
                    AlsoBlocked = blocked.Count == 1 ? null : [.. blocked.Skip(1).Take(MostAlsoBlocked).Select(query => query.Text)],
                };
            }),
    ];

    private static long Seconds(IEnumerable<Sum> sums) => sums.Sum(s => s.Seconds);

    /// <summary>
    /// Splits alike blockers by process ID if they are few. Otherwise they form one group with process ID 0, and only a session that
    /// accounts for at least a third of the waits keeps its own entry.
    /// </summary>
    private static IEnumerable<IGrouping<Blocker, Sum>> BySession(IGrouping<Blocker, Sum> alike)
    {
        var (sessions, total) = (alike.AggregateBy(s => s.Pid, 0L, (seconds, s) => seconds + s.Seconds).ToDictionary(), Seconds(alike));
        return alike.GroupBy(s => alike.Key with { Pid = sessions.Count <= MostAlike || sessions[s.Pid] * MostAlike >= total ? s.Pid : 0 });
    }

    private readonly record struct Sum(int Pid, Term Blocked, long Seconds, long From, long To)
    {
        public Sum Plus(Sum other) => new(Pid, Blocked, Seconds + other.Seconds, Math.Min(From, other.From), Math.Max(To, other.To));
    }
}
