using System.Diagnostics;
using System.Xml;
using System.Xml.Linq;
using Redoubt.Cli.Toolchain;

namespace Redoubt.Cli.Testing;

/// <summary>
/// Runs built suites: side by side, since their tests mostly wait, and then one by one the tests that need the machine alone.
/// </summary>
/// <param name="tier">Which tests.</param>
/// <param name="filter">A part of their full names; null: all.</param>
/// <param name="allowedSkips">Null: no skip is a failure.</param>
/// <param name="logs">The folder for each suite's output and result file.</param>
internal sealed class TestRun(TestTier tier, string? filter, AllowedSkips? allowedSkips, string logs)
{
    private const int SuitesAtOnce = 2;
    private const int LinesOfCrash = 40;

    /// <summary>Seconds after which the log names a test that still runs, so that the log of a hung suite says where it hung.</summary>
    private const string LongTestSeconds = "300";

    private TimeSpan SuiteTimeout => tier == TestTier.Soak ? TimeSpan.FromHours(5) : TimeSpan.FromHours(1);

    /// <summary>The end-to-end suite creates it when only its serial tests, which mostly wait, are left.</summary>
    private string SerialPhaseFile => Path.Combine(logs, "EndToEnd.serial");

    /// <summary>Runs the suites and prints a line as each ends.</summary>
    public async Task<IReadOnlyList<TestCaseResult>> RunAsync(IReadOnlyList<TestSuite> suites, CancellationToken cancellation)
    {
        var shared = new IReadOnlyList<TestCaseResult>[suites.Count];
        bool endToEndRuns = suites.Any(suite => suite.IsEndToEnd);
        await Parallel.ForAsync(
            0,
            suites.Count,
            new ParallelOptions { MaxDegreeOfParallelism = SuitesAtOnce, CancellationToken = cancellation },
            async (i, token) =>
            {
                while (!suites[i].IsUntimed && Volatile.Read(ref endToEndRuns) && !File.Exists(SerialPhaseFile))
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(250), token);
                }

                shared[i] = await RunAsync(suites[i], exclusive: false, token);
                if (suites[i].IsEndToEnd)
                {
                    Volatile.Write(ref endToEndRuns, false);
                }
            });
        var results = shared.SelectMany(r => r).ToList();
        foreach (var suite in suites)
        {
            results.AddRange(await RunAsync(suite, exclusive: true, cancellation));
        }

        return results;
    }

    private async Task<IReadOnlyList<TestCaseResult>> RunAsync(TestSuite suite, bool exclusive, CancellationToken cancellation)
    {
        if (suite.Select(tier, filter, exclusive) is not { } selection || await IsEmptyAsync(suite, selection, cancellation))
        {
            return [];
        }

        string name = exclusive ? suite.Name + ".exclusive" : suite.Name;
        string xml = Path.Combine(logs, name + ".xml"), log = Path.Combine(logs, name + ".log");
        long started = Stopwatch.GetTimestamp();
        string? abnormalEnd = await ExecuteAsync(
            [suite.Assembly, "-result-xml", xml, "-noColor", "-noAutoReporters", "-longRunning", LongTestSeconds, .. selection],
            log,
            cancellation);
        var results = ReadResults(xml).Select(result => allowedSkips?.Judge(result) ?? result).ToList();
        if (results.Count == 0 || (abnormalEnd is not null && !results.Exists(r => r.Outcome == TestOutcome.Failed)))
        {
            string tail = string.Join('\n', File.ReadLines(log).TakeLast(LinesOfCrash));
            results.Add(new(name, TestOutcome.Failed, 0, $"It {abnormalEnd ?? "reported no test"}; its last lines:\n{tail}"));
        }

        Console.WriteLine($"{name}: {TestReport.Counts(results)} in {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s");
        return results;
    }

    /// <summary>
    /// Asked first, because a suite's fixtures may take a minute to set up. A suite that cannot say is run, and fails there.
    /// </summary>
    private static async Task<bool> IsEmptyAsync(TestSuite suite, IReadOnlyList<string> selection, CancellationToken cancellation)
    {
        var listed = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [suite.Assembly, "-list", "methods", "-noColor", "-noLogo", .. selection],
            cancellation: cancellation);
        return listed.ExitCode == 0 && string.IsNullOrWhiteSpace(listed.Output);
    }

    private static IReadOnlyList<TestCaseResult> ReadResults(string xml)
    {
        try
        {
            return TestCaseResult.Read(XDocument.Load(xml));
        }
        catch (Exception e) when (e is FileNotFoundException or XmlException)
        {
            return [];
        }
    }

    /// <returns>How the suite ended, unless it was with status 0.</returns>
    private async Task<string?> ExecuteAsync(string[] arguments, string log, CancellationToken cancellation)
    {
        // A file, not a pipe: a process that a test leaves behind would hold a pipe open, and this run with it.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >\"$0\" 2>&1", log, RepositoryLayout.DotnetHost, .. arguments])
        {
            WorkingDirectory = RepositoryLayout.Root,
        };
        start.Environment["REDOUBT_ROOT"] = RepositoryLayout.Root;
        start.Environment["REDOUBT_HOME"] = RepositoryLayout.Home;
        start.Environment["REDOUBT_QUICK"] = tier == TestTier.Quick ? "1" : "";
        start.Environment["REDOUBT_SOAK"] = tier == TestTier.Soak ? "1" : "";
        start.Environment["REDOUBT_E2E_SERIAL_FILE"] = SerialPhaseFile;
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";

        // The launcher's delay suits short commands. A suite meets new methods all the time, and would never get optimized code.
        start.Environment.Remove("DOTNET_TC_CallCountingDelayMs");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(SuiteTimeout);
        using var process = Process.Start(start)!;
        try
        {
            return await Tool.EndAsync(process, timeout.Token) is not 0 and var status ? $"ended with status {status}" : null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"was stopped after {SuiteTimeout.TotalMinutes} minutes";
        }
    }
}
