using System.Globalization;
using Redoubt.Load.Files;
using Redoubt.Load.Reports;
using Redoubt.Load.Samples;

namespace Redoubt.Tools.Bench.Sampling;

/// <summary>One copy's load history of a week with 100 sessions always active, in real files.</summary>
/// <param name="time">The week ends at this clock's current time.</param>
internal sealed class SyntheticWeek(string path, TimeProvider time) : ILoadCopy
{
    public const int Sessions = 100;
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_ ";
    private readonly LoadFolder _folder = new(path, time);
    private readonly Random _random = new(56);

    /// <summary>The total size of the files, each rounded up to a block of 4 KiB.</summary>
    public long Bytes => new DirectoryInfo(path).GetFiles().Sum(file => (file.Length + 4095) / 4096 * 4096);

    /// <param name="isHostile">
    /// Statements are 1 KiB of noise, new every hour, and 15 replicas join for the last 70 minutes.
    /// Otherwise 50 statements of 200 bytes stay.
    /// </param>
    public void Fill(bool isHostile)
    {
        long now = time.GetUtcNow().ToUnixTimeSeconds() / 60, first = now - (7 * 24 * 60), recent = now - 70;
        var primary = new Run("primary", 1, first * 60, IsPrimary: true, 7 * 24 * 60);
        Term[] waits = Terms(isHostile ? 40 : 5, 16), names = Terms(isHostile ? 500 : 2, 16), statements = Terms(50, 200);
        foreach (var hour in Enumerable.Range(0, (int)(recent - first)).Select(i => first + i).GroupBy(minute => minute / 60))
        {
            statements = isHostile ? Terms(300, 1024) : statements;
            _folder.Put(LoadFile.OfHour([.. hour.Select(number => Sample(number, seconds: 2))]));
        }

        var minute = LoadFile.Read(LoadFile.OfMinute(Sample(0, seconds: 60)))[0];
        for (long number = recent; number < now; number++)
        {
            for (uint replica = 0; replica <= (isHostile ? 15 : 0); replica++)
            {
                var run = replica == 0 ? primary
                    : new Run(string.Create(CultureInfo.InvariantCulture, $"replica-{replica}"), replica + 1, recent * 60, false, 0);
                _folder.Put(LoadFile.OfMinute(minute with { Run = run, Number = number }));
            }
        }

        Minute Sample(long number, int seconds) => new(primary, number)
        {
            Sampled = (1UL << 60) - 1,
            Activities =
            [
                .. Enumerable.Range(0, seconds * Sessions)
                    .Select(i => new Activity(i / Sessions, Any(waits), Any(statements), Any(names), Any(names), 60 / seconds)),
            ],
            LockWaits =
            [
                .. Enumerable.Range(0, seconds * 10).Select(i => new LockWait(
                    i / 10, i / 10, new Blocker(_random.Next(), Any(names), Any(names), waits[0], Any(statements), Any(statements)), 1)),
            ],
            Readings = [.. Enumerable.Range(1, Math.Max(1, seconds / Reading.PeriodSeconds)).Select(Counters)],
        };
    }

    public Task<IReadOnlyList<LoadHeader>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<LoadHeader>>(_folder.List());

    public Task<IReadOnlyList<ReadOnlyMemory<byte>>> GetAsync(IReadOnlyList<string> names, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<ReadOnlyMemory<byte>>>([.. names.Select(name => new ReadOnlyMemory<byte>(_folder.Read(name)))]);

    private Reading Counters(int period) => new((period * Reading.PeriodSeconds) - 1, Reading.PeriodSeconds * 1000, Sessions, 2 * Sessions)
    {
        Databases = new(Count(), Count(), Count()),
        CpuMs = Count(),
        Coverage = StatementCoverage.All,
        Statements = [.. Enumerable.Range(1, 50).Select(id => new StatementCounts("app", long.MaxValue / id, Count(), Count(), Count()))],
    };

    private int Count() => _random.Next(100_000);

    private Term Any(Term[] terms) => terms[_random.Next(terms.Length)];

    private Term[] Terms(int count, int length) =>
        [.. Enumerable.Range(0, count).Select(_ => new Term(_random.GetString(Letters, length)))];
}
