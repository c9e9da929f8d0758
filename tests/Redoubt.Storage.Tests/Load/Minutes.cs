using Redoubt.Load.Samples;

namespace Redoubt.Storage.Tests.Load;

/// <summary>Samples for tests.</summary>
internal static class Minutes
{
    public const int Week = 7 * 24 * 60;

    public static long Now => DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60;

    public static DateTimeOffset Time(long minute, int second = 0) => DateTimeOffset.FromUnixTimeSeconds((minute * 60) + second);

    /// <summary>In each of some seconds, two sessions wait for a third, which runs.</summary>
    public static Minute Of(Run run, long number, int first = 0, int count = 60)
    {
        Term update = new("UPDATE t SET a = ?", "shop", queryId: -5), user = new("\u00e5sa"), application = new("web");
        var blocker = new Blocker(4711, user, application, new Term("active"), new Term("VACUUM FULL t", "shop"), update);
        int[] seconds = [.. Enumerable.Range(first, count)];
        return new Minute(run, number)
        {
            Sampled = ((1UL << count) - 1) << first,
            Activities =
            [
                .. seconds.Select(s => new Activity(s, new Term("Lock:relation"), update, user, application, 2)),
                .. seconds.Select(s => new Activity(s, new Term("CPU"), blocker.Query, user, application, 1)),
            ],
            LockWaits = [.. seconds.Select(s => new LockWait(s, s, blocker, 2))],
            Readings = [.. seconds.Where(s => s % 10 == 9).Select(Reading)],
        };
    }

    /// <summary>Ten seconds with 20 commits and 10 calls a second, on half a core.</summary>
    public static Reading Reading(int second) => new(second, 10_000, Connections: 7, ConnectionLimit: 97)
    {
        Databases = new(Commits: 200, Hits: 900, Reads: 100),
        CpuMs = 5000,
        Coverage = StatementCoverage.All,
        Statements = [new("shop", QueryId: -5, Calls: 100, Microseconds: 250_000, Rows: 300)],
    };
}
