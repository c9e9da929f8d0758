using System.Diagnostics;

namespace Redoubt.Tools.Testing;

/// <summary>
/// Runs built suites: side by side, since their tests mostly wait, and then one by one the tests that need the machine alone.
/// </summary>
/// <param name="tier">The tier whose form the tests take.</param>
/// <param name="allowedSkips">Null: no skip is a failure.</param>
/// <param name="logs">The folder for each suite's output and result file.</param>
internal sealed class TestRun(TestTier tier, AllowedSkips? allowedSkips, string logs)
{
    public const int SuitesAtOnce = 2;

    private readonly Lock _lock = new();
    private int _round;

    /// <summary>The results of all rounds so far.</summary>
    public List<TestCaseResult> Results { get; } = [];

    /// <summary>The tests whose suite has run to its end.</summary>
    public List<TestMethod> Finished { get; } = [];

    private string RoundSuffix => _round == 1 ? "" : $".{_round}";

    /// <summary>The end-to-end suite creates it when only its serial tests, which mostly wait, are left.</summary>
    private string SerialPhaseFile => Path.Combine(logs, $"EndToEnd{RoundSuffix}.serial");

    /// <summary>Runs one round of tests, and prints a line as each suite ends.</summary>
    /// <param name="tests">In the order in which their suites are to start.</param>
    /// <param name="deadline">Ends the round early.</param>
    /// <param name="cancellation">Kills it.</param>
    public async Task RunAsync(IReadOnlyList<TestMethod> tests, CancellationToken deadline, CancellationToken cancellation)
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

                await RunSuiteAsync([.. suite], deadline, token);
                if (suite.Key.IsEndToEnd)
                {
                    Volatile.Write(ref endToEndRuns, false);
                }
            });
        foreach (var suite in tests.Where(test => test.IsExclusive).GroupBy(test => test.Suite))
        {
            await RunSuiteAsync([.. suite], deadline, cancellation);
        }
    }

    private async Task RunSuiteAsync(IReadOnlyList<TestMethod> tests, CancellationToken deadline, CancellationToken cancellation)
    {
        if (deadline.IsCancellationRequested)
        {
            return;
        }

        string name = tests[0].Suite.Name + (tests[0].IsExclusive ? ".exclusive" : ""), files = Path.Combine(logs, name + RoundSuffix);
        long started = Stopwatch.GetTimestamp();
        var process = new SuiteProcess(files, tier) { Variables = { ["REDOUBT_E2E_SERIAL_FILE"] = SerialPhaseFile } };
        var results = (await process.RunAsync(tests, deadline, cancellation)).Select(r => allowedSkips?.Judge(r) ?? r).ToList();
        lock (_lock)
        {
            Results.AddRange(results);
            Finished.AddRange(process.WasStopped ? [] : tests);
        }

        string outcome = process.WasStopped ? "stopped" : TestReport.Counts(results);
        Console.WriteLine($"{name}: {outcome} in {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s");
    }
}
