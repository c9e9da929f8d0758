namespace Redoubt.Cli.Testing;

/// <summary>What a test run prints.</summary>
internal static class TestReport
{
    private const int Slowest = 20;
    private const int NameColumns = 150;

    /// <summary><c>N passed, N failed, N skipped</c>.</summary>
    public static string Counts(IReadOnlyCollection<TestCaseResult> results) =>
        $"{results.Count(r => r.Outcome == TestOutcome.Passed)} passed, {results.Count(r => r.Outcome == TestOutcome.Failed)} failed, "
        + $"{results.Count(r => r.Outcome == TestOutcome.Skipped)} skipped";

    /// <summary>Writes the slowest tests, each skip and each failure with its reason, and last the counts.</summary>
    /// <param name="output">Where to.</param>
    /// <param name="results">Of all suites.</param>
    /// <param name="logs">The folder of the suites' logs.</param>
    public static void Write(TextWriter output, IReadOnlyCollection<TestCaseResult> results, string logs)
    {
        output.WriteLine("\nSlowest tests:");
        foreach (var result in results.OrderByDescending(r => r.Seconds).Take(Slowest))
        {
            string name = result.Name.Length > NameColumns ? result.Name[..NameColumns] + "…" : result.Name;
            output.WriteLine($"{result.Seconds,7:0.0} s  {name}");
        }

        output.WriteLine();
        foreach (var result in results.Where(r => r.Outcome == TestOutcome.Skipped))
        {
            output.WriteLine($"SKIPPED {result.Name}: {result.Detail}");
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
}
