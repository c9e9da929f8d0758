using System.Globalization;

namespace Redoubt.Tools.Testing.Costs;

/// <summary>What a suite has written of its tests so far. <c>tests/Shared/Costs/CostRecorder.cs</c> gives the format.</summary>
internal sealed class CostJournal
{
    /// <summary>Names the journal to a suite. Every process that the suite starts inherits it.</summary>
    public const string Variable = "REDOUBT_TEST_COSTS";

    private readonly List<TestCaseResult> _ended = [];
    private readonly List<(string Name, DateTimeOffset Since)> _running = [];

    /// <summary>A line that is torn, as the last one of a killed suite may be, is passed over.</summary>
    public CostJournal(IEnumerable<string> lines)
    {
        foreach (string[] fields in lines.Select(line => line.Split('\t')))
        {
            switch (fields)
            {
                case ["suite", var id] when Number(id) is { } process:
                    Process = (int)process;
                    break;
                case ["started", var name, var time] when Number(time) is { } since:
                    _running.Add((name, DateTimeOffset.FromUnixTimeSeconds((long)since)));
                    break;
                case ["ended", var name, var result, var own, var shared, var wall] when Number(wall) is { } seconds:
                    var outcome = Enum.TryParse(result, out TestOutcome known) ? known : TestOutcome.Failed;
                    _ended.Add(new(name, outcome, seconds, "") { OwnCpu = Number(own) ?? 0, SharedCpu = Number(shared) ?? 0 });
                    _running.Remove(_running.Find(test => test.Name == name));
                    break;
            }
        }
    }

    /// <summary>The process that runs the tests; null before the first one.</summary>
    public int? Process { get; }

    /// <summary>The tests that have ended, without the reasons of failures and skips.</summary>
    public IReadOnlyList<TestCaseResult> Ended => _ended;

    /// <summary>The tests that have started and not ended.</summary>
    public IReadOnlyList<(string Name, DateTimeOffset Since)> Running => _running;

    /// <summary>Reads the file, which a suite that fails early never writes.</summary>
    public static CostJournal Read(string path) => new(File.Exists(path) ? File.ReadAllLines(path) : []);

    /// <summary>xUnit's results, each with its CPU time.</summary>
    public IEnumerable<TestCaseResult> AddCosts(IEnumerable<TestCaseResult> results)
    {
        var costs = _ended.GroupBy(test => Key(test.Name)).ToDictionary(same => same.Key, same => new Queue<TestCaseResult>(same));
        return results.Select(result => costs.GetValueOrDefault(Key(result.Name))?.TryDequeue(out var cost) == true
            ? result with { OwnCpu = cost.OwnCpu, SharedCpu = cost.SharedCpu }
            : result);
    }

    /// <summary>xUnit's result file escapes quotes and control characters in a name, and the journal does not.</summary>
    public static string Key(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit));

    private static double? Number(string text) => double.TryParse(text, CultureInfo.InvariantCulture, out double value) ? value : null;
}
