using System.Globalization;

namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>Random statements and faults on Redoubt and on stock PostgreSQL, whose answers must agree.</summary>
public sealed class StockComparisonTests
{
    /// <summary>A seed is part of a schema's name, so it must be neither negative nor near an overflow.</summary>
    private const int HighestFirstSeed = (1 << 30) - 1;

    private static bool IsSeedGiven => Environment.GetEnvironmentVariable("REDOUBT_SEED") is [_, ..];

    [Fact, Quick]
    public Task A_few_seeds_behave_as_on_stock() => RunAsync(TestMajor.Default, Seeds.Choose(100), IsSeedGiven ? 1 : 10);

    [Theory]
    [InlineData(17, 0)]
    [InlineData(18, 200)]
    public Task Fifty_seeds_behave_as_on_stock(int major, int first) =>
        RunAsync(TestMajor.Or(major), Seeds.Choose(first), IsSeedGiven ? 1 : 50);

    [Fact, Soak]
    public Task A_range_of_seeds_behaves_as_on_stock()
    {
        int count = IsSeedGiven ? 1 : 2000;
        if (Environment.GetEnvironmentVariable("REDOUBT_SEED_COUNT") is [_, ..] given)
        {
            count = int.Parse(given, CultureInfo.InvariantCulture);
        }

        return RunAsync(TestMajor.Default, Seeds.Choose(0), count);
    }

    private static async Task RunAsync(int major, int first, int count)
    {
        var reports = new List<string>();
        foreach (var seeds in Enumerable.Range(first & HighestFirstSeed, count).GroupBy(seed => seed / Batch.Size))
        {
            var journal = await Batch.RunAsync(major, seeds.Key, [.. seeds]);
            TestContext.Current.SendDiagnosticMessage($"PostgreSQL {major}, seeds {seeds.First()} to {seeds.Last()}: {journal.Summary}");
            if (journal.HasFailures)
            {
                reports.Add(journal.Report(major, [.. seeds]));
            }
        }

        if (reports.Count > 0)
        {
            Assert.Fail(string.Join("\n\n", reports));
        }
    }
}
