using System.Globalization;
using Redoubt.Local;

namespace Redoubt.Tools.Testing.Costs;

/// <summary>How much CPU time one test case may use: its tier's budget, or what a line <c>name: seconds: reason</c> grants.</summary>
internal sealed class CpuBudgets
{
    /// <summary>Where the list is, from the top of the checkout.</summary>
    public const string File = "tests/cpu-budgets.txt";

    /// <summary>A test fails only at this multiple of its budget, since machines differ by less.</summary>
    private const double Tolerance = 2;

    private const double QuickSeconds = 15, FullSeconds = 40, KubernetesSeconds = 180;

    /// <summary>A cluster costs about so many times as much on the development build, whose processes compile as they start.</summary>
    private const double JitFactor = 4;

    private readonly Dictionary<string, double> _granted = [];

    /// <exception cref="CliException">A line lacks the seconds or the reason.</exception>
    public CpuBudgets(IEnumerable<string> lines)
    {
        foreach (var (index, line) in lines.Index().Where(l => !string.IsNullOrWhiteSpace(l.Item) && !l.Item.StartsWith('#')))
        {
            if (line.Split(':', 3, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } name, var number, { Length: > 0 }]
                || !uint.TryParse(number, CultureInfo.InvariantCulture, out uint seconds)
                || !_granted.TryAdd(name, seconds))
            {
                throw new CliException($"{File}, line {index + 1}: write a test or a class once, as 'full name: seconds: reason'.");
            }
        }
    }

    /// <summary>Whether the services run on the .NET runtime. Budgets are stated for the release build.</summary>
    public bool IsDevelopmentBuild { get; init; }

    /// <summary>The tests and classes that the list names.</summary>
    public IReadOnlyCollection<string> Names => _granted.Keys;

    /// <summary>The result, or a failure for a test that passed at more than twice its budget.</summary>
    public TestCaseResult Judge(TestMethod test, TestCaseResult result) =>
        result.Outcome == TestOutcome.Passed && Cost(test, result) > Tolerance * Budget(test)
            ? result with { Outcome = TestOutcome.Failed, Detail = $"It passed, but {Excess(test, result)}" }
            : result;

    /// <summary>A line for a test that is over its budget and has not failed; null for any other.</summary>
    public string? Warning(TestMethod test, TestCaseResult result) =>
        result.Outcome == TestOutcome.Passed && Cost(test, result) > Budget(test) ? $"COSTLY {result.Name} {Excess(test, result)}" : null;

    /// <summary>A share depends on the neighbours, so it counts only on Kubernetes, where the pods are nobody's children.</summary>
    private static double Cost(TestMethod test, TestCaseResult result) => result.OwnCpu + (test.Suite.IsEndToEnd ? result.SharedCpu : 0);

    private double Budget(TestMethod test) => Stated(test) * (IsDevelopmentBuild && test.Suite.StartsClusters ? JitFactor : 1);

    private double Stated(TestMethod test) =>
        test.Tier == TestTier.Soak ? double.PositiveInfinity
        : _granted.TryGetValue(test.Name, out double seconds) || _granted.TryGetValue(test.Class, out seconds) ? seconds
        : test.Suite.IsEndToEnd ? KubernetesSeconds
        : test.Tier == TestTier.Quick ? QuickSeconds
        : FullSeconds;

    private string Excess(TestMethod test, TestCaseResult result) =>
        $"used {Cost(test, result):0} s of CPU time with a budget of {Budget(test):0} s; make it cheaper, or give the reason in {File}.";
}
