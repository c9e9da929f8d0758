using Redoubt.Processes;

namespace Redoubt.Tools.Testing;

/// <summary>What a test run prints.</summary>
internal static class TestReport
{
    private const int Slowest = 20;
    private const int NameColumns = 150;

    /// <summary><c>N passed, N failed, N skipped</c>.</summary>
    public static string Counts(IReadOnlyCollection<TestCaseResult> results) =>
        $"{results.Count(r => r.Outcome == TestOutcome.Passed)} passed, {results.Count(r => r.Outcome == TestOutcome.Failed)} failed, "
        + $"{results.Count(r => r.Outcome == TestOutcome.Skipped)} skipped";

    /// <summary>Writes the slowest tests, the classes that did not run, the skips, the failures, and last the counts.</summary>
    public static void Write(TextWriter output, IReadOnlyCollection<TestCaseResult> results, string logs, TestMethod[] leftOut)
    {
        output.WriteLine("\nSlowest tests:");
        foreach (var result in results.OrderByDescending(r => r.Seconds).Take(Slowest))
        {
            string name = result.Name.Length > NameColumns ? result.Name[..NameColumns] + "…" : result.Name;
            output.WriteLine($"{result.Seconds,6:0.0} s  {name}");
        }

        output.WriteLine();
        foreach (var (name, count) in leftOut.CountBy(test => test.Class))
        {
            output.WriteLine($"LEFT OUT {name}: {Plural.Of(count, "test")}");
        }

        foreach (var skips in results.Where(r => r.Outcome == TestOutcome.Skipped).GroupBy(r => r.Detail.Trim()))
        {
            output.WriteLine($"SKIPPED {Describe([.. skips])}: {skips.Key}");
        }

        var failures = results.Where(r => r.Outcome == TestOutcome.Failed).ToList();
        foreach (var failure in failures)
        {
            output.WriteLine($"FAILED {failure.Name}\n{failure.Detail}\n");
        }

        if (failures.Count > 0)
        {
            output.WriteLine($"The suites' logs are in {logs}.");
        }

        output.WriteLine(Counts(results));
    }

    /// <summary>One test by its name; several by their number and the part of the name that they have in common.</summary>
    private static string Describe(IReadOnlyList<TestCaseResult> tests)
    {
        var common = tests.Select(test => test.Method.Split('.').AsEnumerable())
            .Aggregate((a, b) => [.. a.Zip(b).TakeWhile(parts => parts.First == parts.Second).Select(parts => parts.First)]);
        return tests is [var only] ? only.Name : $"{tests.Count} tests of {string.Join('.', common)}";
    }
}
