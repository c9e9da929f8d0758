using Redoubt.Local;

namespace Redoubt.Tools.Testing;

/// <summary>The skips that CI accepts: lines of <c>full name of the test: the reason that it gives</c>.</summary>
internal sealed class AllowedSkips
{
    /// <summary>Where the list is, from the top of the checkout.</summary>
    public const string File = "tests/allowed-skips.txt";

    private readonly HashSet<(string Test, string Reason)> _skips = [];

    /// <exception cref="CliException">A line names no reason.</exception>
    public AllowedSkips(IEnumerable<string> lines)
    {
        foreach (var (index, line) in lines.Index().Where(l => !string.IsNullOrWhiteSpace(l.Item) && !l.Item.StartsWith('#')))
        {
            _skips.Add(line.Split(':', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } test, { Length: > 0 } reason]
                ? (test, reason)
                : throw new CliException($"{File}, line {index + 1}: write the test's full name, a colon, and the reason that it gives."));
        }
    }

    /// <summary>The result as CI counts it: a skip that is not listed, or is listed for another reason, is a failure.</summary>
    public TestCaseResult Judge(TestCaseResult result) =>
        result.Outcome != TestOutcome.Skipped || _skips.Contains((result.Method, result.Detail.Trim()))
            ? result
            : result with { Outcome = TestOutcome.Failed, Detail = $"Skipped for a reason that {File} does not list: {result.Detail}" };
}
