using System.Diagnostics;
using Redoubt.Tools.Testing.Costs;

namespace Redoubt.Tools.Testing;

/// <summary>
/// Runs built suites: side by side, since their tests mostly wait, and then one by one the tests that need the machine alone.
/// </summary>
/// <param name="tier">The tier whose form the tests take.</param>
/// <param name="allowedSkips">Null: no skip is a failure.</param>
/// <param name="budgets">What a test may cost.</param>
/// <param name="logs">The folder for each suite's output and result file.</param>
internal sealed class TestRun(TestTier tier, AllowedSkips? allowedSkips, CpuBudgets budgets, string logs)
{
    private const int SuitesAtOnce = 2;

    private readonly List<(TestMethod? Test, TestCaseResult Result)> _results = [];
    private readonly HashSet<TestMethod> _finished = [];
    private readonly Lock _lock = new();
    private int _round;

    /// <summary>Of all rounds so far.</summary>
    public IReadOnlyList<TestCaseResult> Results => [.. _results.Select(r => r.Result)];

    /// <summary>The results that belong to a test, not to a fixture or a whole suite.</summary>
    public IEnumerable<(TestMethod Test, TestCaseResult Result)> ByTest =>
        _results.Where(r => r.Test is not null).Select(r => (r.Test!, r.Result));

    private string RoundSuffix => _round == 1 ? "" : $".{_round}";

    /// <summary>The end-to-end suite creates it when only its serial tests, which mostly wait, are left.</summary>
    private string SerialPhaseFile => Path.Combine(logs, $"EndToEnd{RoundSuffix}.serial");

    /// <summary>Whether all cases of the test have run.</summary>
    public bool HasFinished(TestMethod test) => _finished.Contains(test);

    /// <summary>Runs one round of tests, and prints a line as each suite ends.</summary>
    /// <param name="tests">In the order in which their suites are to start.</param>
    /// <param name="cut">Ends the round early.</param>
    /// <param name="cancellation">Kills it.</param>
    public async Task RunAsync(IReadOnlyList<TestMethod> tests, CancellationToken cut, CancellationToken cancellation)
    {
        _round++;
        var shared = tests.Where(test => !test.IsExclusive).GroupBy(test => test.Suite).ToList();
        bool endToEndRuns = shared.Exists(suite => suite.Key.IsEndToEnd);
        await Parallel.ForEachAsync(
            shared,
            new ParallelOptions { MaxDegreeOfParallelism = SuitesAtOnce, CancellationToken = cancellation },
            async (suite, token) =>
            {
                while (!suite.Key.IsUntimed && Volatile.Read(ref endToEndRuns) && !File.Exists(SerialPhaseFile))
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(250), token);
                }

                await RunSuiteAsync([.. suite], cut, token);
                if (suite.Key.IsEndToEnd)
                {
                    Volatile.Write(ref endToEndRuns, false);
                }
            });
        foreach (var suite in tests.Where(test => test.IsExclusive).GroupBy(test => test.Suite))
        {
            await RunSuiteAsync([.. suite], cut, cancellation);
        }
    }

    private async Task RunSuiteAsync(IReadOnlyList<TestMethod> tests, CancellationToken cut, CancellationToken cancellation)
    {
        if (cut.IsCancellationRequested)
        {
            return;
        }

        string name = tests[0].Suite.Name + (tests[0].IsExclusive ? ".exclusive" : ""), files = Path.Combine(logs, name + RoundSuffix);
        long started = Stopwatch.GetTimestamp();
        var reported = await new SuiteProcess(files, tier, SerialPhaseFile).RunAsync(tests, cut, cancellation);
        var byName = tests.ToDictionary(test => test.Name);
        var results = reported.Select(result => allowedSkips?.Judge(result) ?? result)
            .Select(result => byName.TryGetValue(result.Method, out var test) ? (test, budgets.Judge(test, result)) : (null, result))
            .ToList<(TestMethod? Test, TestCaseResult Result)>();
        lock (_lock)
        {
            _results.AddRange(results);
            _finished.UnionWith(cut.IsCancellationRequested ? Finished(results, CostJournal.Read(files + ".journal")) : tests);
        }

        Console.WriteLine(
            $"{name}: {TestReport.Counts([.. results.Select(r => r.Result)])} in {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s, "
            + $"{reported.Sum(r => r.Cpu):0} s of CPU time{(cut.IsCancellationRequested ? "; the time is up" : "")}");
    }

    /// <summary>The tests of a suite that was cut off of which every case that started has a result.</summary>
    private static IEnumerable<TestMethod> Finished(IEnumerable<(TestMethod? Test, TestCaseResult Result)> results, CostJournal journal)
    {
        var started = journal.Ended.Select(test => test.Method).Concat(journal.Running.Select(test => test.Name.Split('(')[0]))
            .CountBy(method => method).ToDictionary();
        return results.Select(r => r.Test).OfType<TestMethod>().CountBy(test => test)
            .Where(cases => cases.Value >= started.GetValueOrDefault(cases.Key.Name)).Select(cases => cases.Key);
    }
}
