using System.Globalization;
using Redoubt.Local;

namespace Redoubt.Tools.Testing.Costs;

/// <summary>What each class costs beyond the quick tier, as one full run measured it. A run with a time budget plans by it.</summary>
internal sealed class CostTable
{
    /// <summary>Where the table is, from the top of the checkout.</summary>
    public const string File = "tests/costs.tsv";

    /// <summary>For each method of a class that the table lacks.</summary>
    private const double UnknownSeconds = 20;

    private readonly Dictionary<string, (double Cpu, double Wall)> _classes = [];

    /// <exception cref="CliException">A line is not a class and two numbers.</exception>
    public CostTable(IEnumerable<string> lines)
    {
        foreach (var (index, line) in lines.Index().Where(l => l.Item.Length > 0 && !l.Item.StartsWith('#')))
        {
            _classes[line.Split('\t')[0]] = line.Split('\t') is [_, var cpuText, var wallText]
                && uint.TryParse(cpuText, CultureInfo.InvariantCulture, out uint cpu)
                && uint.TryParse(wallText, CultureInfo.InvariantCulture, out uint wall)
                ? (cpu, wall)
                : throw new CliException($"{File}, line {index + 1}: write a class, its CPU seconds and its wall-clock seconds.");
        }
    }

    /// <summary>The table's lines for the results of a full run.</summary>
    public static IEnumerable<string> Format(IEnumerable<(TestMethod Test, TestCaseResult Result)> results) =>
        results.Where(r => r.Test.Tier == TestTier.Full).GroupBy(r => r.Test.Class, r => r.Result)
            .OrderBy(tests => tests.Key, StringComparer.Ordinal)
            .Select(tests => string.Create(
                CultureInfo.InvariantCulture, $"{tests.Key}\t{tests.Sum(r => r.Cpu):0}\t{tests.Sum(r => r.Seconds):0}"))
            .Prepend("# class, CPU seconds, wall-clock seconds; without the quick tier. Written by ./redoubt test --full --record-costs");

    /// <summary>How much longer these methods of one class make a run on two cores, in which about three tests run at a time.</summary>
    public TimeSpan Expected(IReadOnlyList<TestMethod> tests)
    {
        var (cpu, wall) = _classes.GetValueOrDefault(tests[0].Class, (UnknownSeconds * tests.Count, UnknownSeconds * tests.Count));
        return TimeSpan.FromSeconds(Math.Max(1, tests.Any(test => test.IsExclusive) ? wall : Math.Max(cpu / 2, wall / 3)));
    }
}
