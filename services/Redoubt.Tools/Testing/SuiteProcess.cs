using System.Diagnostics;
using System.Xml;
using System.Xml.Linq;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Tools.Testing.Costs;

namespace Redoubt.Tools.Testing;

/// <summary>One start of a suite's executable.</summary>
/// <param name="files">The path of its log, result file and journal, without an extension.</param>
/// <param name="tier">The tier whose form the tests take.</param>
/// <param name="serialPhaseFile">What the end-to-end suite creates when only its serial tests are left.</param>
internal sealed class SuiteProcess(string files, TestTier tier, string serialPhaseFile)
{
    /// <summary>How long a suite that is cut off may take to remove its clusters and folders.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    private const int LinesOfCrash = 40;

    /// <summary>Seconds after which the log names a test that still runs, so that the log of a hung suite says where it hung.</summary>
    private const string LongTestSeconds = "300";

    /// <summary>A test that has run for so long when it is cut off has hung, and must not pass as left out.</summary>
    private static readonly TimeSpan Hung = TimeSpan.FromMinutes(15);

    private string Log => files + ".log";

    private string Xml => files + ".xml";

    private string Journal => files + ".journal";

    /// <summary>The suites share the cores, so the longest takes as long as its whole tier.</summary>
    private TimeSpan Timeout => TimeSpan.FromHours(tier switch { TestTier.Soak => 8, TestTier.Full => 5, _ => 2 });

    /// <summary>Runs tests of one suite.</summary>
    /// <param name="tests">All exclusive, or none.</param>
    /// <param name="cut">Stops the suite. Tests that have not ended by then have no result.</param>
    /// <param name="cancellation">Kills it.</param>
    public async Task<IReadOnlyList<TestCaseResult>> RunAsync(
        IReadOnlyList<TestMethod> tests, CancellationToken cut, CancellationToken cancellation)
    {
        var started = DateTime.UtcNow;
        using var process = Process.Start(StartInfo(tests))!;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cut, cancellation);
        stop.CancelAfter(Timeout);
        await process.WaitForExitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var journal = CostJournal.Read(Journal);
        if (!process.HasExited)
        {
            string[] logged = await File.ReadAllLinesAsync(Log, CancellationToken.None);
            var silence = DateTime.UtcNow - (File.Exists(Journal) ? File.GetLastWriteTimeUtc(Journal) : started);
            await StopAsync(process, journal, cancellation);
            List<TestCaseResult> before = [.. BeforeCut(journal, ReadResults(), DateTimeOffset.UtcNow, Log)];
            before.AddRange(FixtureFailures(logged, journal, Log));
            return !cut.IsCancellationRequested ? [.. before, Crash($"was stopped after {Timeout.TotalMinutes} minutes")]
                : silence > Hung && journal.Running.Count == 0 ? [.. before, Crash("hung outside its tests")]
                : before;
        }

        var results = journal.AddCosts(ReadResults()).ToList();
        if (results.Count == 0 || (process.ExitCode != 0 && !results.Exists(r => r.Outcome == TestOutcome.Failed)))
        {
            results.Add(Crash(process.ExitCode == 0 ? "reported no test" : $"ended with status {process.ExitCode}"));
        }

        return results;
    }

    /// <summary>The results of a suite that was stopped. What failed because of the stop is not among them.</summary>
    /// <param name="journal">As it was before the stop.</param>
    /// <param name="reported">What xUnit reported afterwards, if anything. It has the reasons.</param>
    /// <param name="now">The time of the stop.</param>
    /// <param name="log">Where the reason of a failure is otherwise.</param>
    public static IReadOnlyList<TestCaseResult> BeforeCut(
        CostJournal journal, IEnumerable<TestCaseResult> reported, DateTimeOffset now, string log)
    {
        var reasons = reported.ToLookup(r => (CostJournal.Key(r.Name), r.Outcome), r => r.Detail);
        string? Reason(TestCaseResult result) => reasons[(CostJournal.Key(result.Name), result.Outcome)].FirstOrDefault();

        return
        [
            .. journal.Ended.Where(result => result.Outcome != TestOutcome.Skipped || Reason(result) is not null)
                .Select(result => result.Outcome == TestOutcome.Passed ? result : result with { Detail = Reason(result) ?? $"See {log}." }),
            .. journal.Running.Where(test => now - test.Since > Hung)
                .Select(test => new TestCaseResult(test.Name, TestOutcome.Failed, (now - test.Since).TotalSeconds, $"It hung; see {log}.")),
        ];
    }

    /// <summary>The tests that xUnit's log shows as failed, and that never began because their fixture failed.</summary>
    public static IEnumerable<TestCaseResult> FixtureFailures(IEnumerable<string> logged, CostJournal journal, string log)
    {
        const string Mark = " [FAIL]";
        var begun = journal.Ended.Select(test => test.Name).Concat(journal.Running.Select(test => test.Name))
            .Select(name => name.Split('(')[0]).ToHashSet();
        return logged.Where(line => line.EndsWith(Mark, StringComparison.Ordinal)).Select(line => line[..^Mark.Length].Trim())
            .Where(name => !begun.Contains(name.Split('(')[0]))
            .Select(name => new TestCaseResult(name, TestOutcome.Failed, 0, $"See {log}."));
    }

    private ProcessStartInfo StartInfo(IReadOnlyList<TestMethod> tests)
    {
        string[] arguments =
        [
            tests[0].Suite.Assembly, "-result-xml", Xml, "-noColor", "-noAutoReporters", "-longRunning", LongTestSeconds,
            .. tests[0].IsExclusive ? ["-parallelMode", "none"] : Array.Empty<string>(),
            .. tests.SelectMany(test => (string[])["-method", test.Name]),
        ];

        // A file, not a pipe: a process that a test leaves behind would hold a pipe open, and this run with it.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >\"$0\" 2>&1", Log, RepositoryLayout.DotnetHost, .. arguments])
        {
            WorkingDirectory = RepositoryLayout.Root,
        };
        start.Environment["REDOUBT_ROOT"] = RepositoryLayout.Root;
        start.Environment["REDOUBT_HOME"] = RepositoryLayout.Home;
        start.Environment["REDOUBT_QUICK"] = tier == TestTier.Quick ? "1" : "";
        start.Environment["REDOUBT_SOAK"] = tier == TestTier.Soak ? "1" : "";
        start.Environment["REDOUBT_E2E_SERIAL_FILE"] = serialPhaseFile;
        start.Environment[CostJournal.Variable] = Journal;
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        start.Environment["REDOUBT_AUTH"] = "trust"; // a test of passwords asks for them

        // The launcher's delay suits short commands. A suite meets new methods all the time, and would never get optimized code.
        start.Environment.Remove("DOTNET_TC_CallCountingDelayMs");
        return start;
    }

    /// <summary>Lets xUnit cancel its tests, then kills what is left, detached clusters included.</summary>
    private async Task StopAsync(Process process, CostJournal journal, CancellationToken cancellation)
    {
        if (journal.Process is { } runner && !cancellation.IsCancellationRequested && ProcessTree.Signal(runner, ProcessTree.Interrupt))
        {
            await process.WaitForExitAsync(cancellation).WaitAsync(Grace, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        process.Kill(entireProcessTree: true);
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            if (int.TryParse(Path.GetFileName(folder), out int id) && IsLeftOver(folder))
            {
                ProcessTree.Kill(id);
            }
        }

        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Spares the test cluster, which takes itself down, mounts and cgroups included, when its suite ends.</summary>
    private bool IsLeftOver(string process)
    {
        try
        {
            string[] environment = File.ReadAllText(Path.Combine(process, "environ")).Split('\0');
            return environment.Contains($"{CostJournal.Variable}={Journal}")
                && !environment.Any(entry => entry.StartsWith("KUBE_OWNER=", StringComparison.Ordinal));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private TestCaseResult Crash(string how) => new(
        Path.GetFileName(files), TestOutcome.Failed, 0,
        $"It {how}; its last lines:\n{string.Join('\n', File.ReadLines(Log).TakeLast(LinesOfCrash))}");

    private IReadOnlyList<TestCaseResult> ReadResults()
    {
        try
        {
            return TestCaseResult.Read(XDocument.Load(Xml));
        }
        catch (Exception e) when (e is FileNotFoundException or XmlException)
        {
            return [];
        }
    }
}
