using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing.Costs;

namespace Redoubt.Tools.Testing.Budget;

/// <summary><c>./redoubt test --budget</c>: the quick tier, then rounds of the other classes for as long as the time lasts.</summary>
/// <param name="end">When the run has to be over.</param>
/// <param name="change">What is tested first.</param>
/// <param name="overtime">How much longer the quick tier may take. No other test gets that time.</param>
internal sealed class BudgetedRun(DateTimeOffset end, Change change, TimeSpan overtime)
{
    /// <summary>A shorter round would spend its time on starting suites and fixtures.</summary>
    private static readonly TimeSpan ShortestRound = TimeSpan.FromSeconds(45);

    private readonly TestAreas _areas = new(File.ReadLines(Path.Combine(RepositoryLayout.Root, TestAreas.File)));
    private readonly CostTable _costs = new(File.ReadLines(Path.Combine(RepositoryLayout.Root, CostTable.File)));
    private string _times = "";

    /// <summary>The first class that the last run left out, where the rotation goes on. A fresh clone starts by its commit.</summary>
    private static string RotationFile => Path.Combine(RepositoryLayout.Home, "test-rotation");

    private TimeSpan Left => end - SuiteProcess.Grace - TimeSpan.FromSeconds(5) - DateTimeOffset.UtcNow;

    /// <summary>Runs as many of the tests as the time allows.</summary>
    /// <returns>The others.</returns>
    public async Task<IReadOnlyList<TestMethod>> RunAsync(TestRun run, IReadOnlyList<TestMethod> tests, CancellationToken cancellation)
    {
        string first = File.Exists(RotationFile) ? await File.ReadAllTextAsync(RotationFile, cancellation) : change.Head;
        var queue = new TestQueue(tests.Where(test => test.Tier != TestTier.Quick), RelevanceOf, _costs.Expected, first);
        var order = tests.Where(test => test.Tier == TestTier.Quick).Concat(queue.Tests).ToList();
        string[] touched = [.. (change.Files ?? []).SelectMany(_areas.OfPath).Distinct().Order(StringComparer.Ordinal)];
        Console.WriteLine($"{change.Description}{(touched.Length == 0 ? "" : $", in the areas {string.Join(", ", touched)}")}");

        using CancellationTokenSource cut = CancelAfter(Left), quickCut = CancelAfter(Left + overtime);
        var atStart = Left;
        await run.RunAsync([.. tests.Where(test => test.Tier == TestTier.Quick)], quickCut.Token, cancellation);
        _times = $"The builds left {atStart.TotalMinutes:0} min, and the quick tier took {(atStart - Left).TotalMinutes:0}.";
        for (double slowness = 1; Left > ShortestRound && queue.Take(Left / slowness, Left) is ({ Count: > 0 } round, var expected);)
        {
            var classes = round.DistinctBy(test => test.Class).ToList();
            Console.WriteLine(
                $"{Left.TotalMinutes:0} min left: running {classes.Count} more classes, "
                + $"{classes.Count(test => RelevanceOf(test) != Relevance.Untouched)} of which the change touches");
            var before = Left;
            await run.RunAsync([.. tests.Intersect(round)], cut.Token, cancellation);
            slowness = Math.Clamp((before - Left) / expected, 0.25, 4);
        }

        // A class that did not fit although the rotation began with it must not hold the rotation there.
        var leftOut = order.FindAll(test => !run.HasFinished(test));
        if (leftOut.Find(test => test.Tier != TestTier.Quick && test.Class != first) is { } next)
        {
            await File.WriteAllTextAsync(RotationFile, next.Class, cancellation);
        }

        return leftOut;
    }

    /// <summary>The report's lines on what was not run.</summary>
    public IEnumerable<string> Describe(IReadOnlyList<TestMethod> leftOut) => leftOut.GroupBy(test => test.Class)
        .Select(tests => $"LEFT OUT {tests.Key}: {tests.Count()} {(tests.Count() == 1 ? "test" : "tests")}"
            + (RelevanceOf(tests.First()) == Relevance.Untouched ? "" : ", touched by the change"))
        .Append(_times)
        .Append(leftOut.Count == 0 ? "The budget left nothing out." : $"The budget left out {leftOut.Count} tests; --full runs them all.");

    private static CancellationTokenSource CancelAfter(TimeSpan time) => new(time > TimeSpan.Zero ? time : TimeSpan.Zero);

    private Relevance RelevanceOf(TestMethod test) => change.Files is { } files ? _areas.RelevanceOf(test, files) : Relevance.Untouched;
}
