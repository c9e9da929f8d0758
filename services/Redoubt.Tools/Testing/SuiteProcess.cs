using System.Diagnostics;
using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Tools.Testing;

/// <summary>One start of a suite's executable.</summary>
/// <param name="files">The path of its log and its result file, without an extension.</param>
/// <param name="tier">The tier whose form the tests take.</param>
internal sealed partial class SuiteProcess(string files, TestTier tier)
{
    /// <summary>How long a suite that is stopped may take to remove its clusters and folders.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Every process that the suite starts inherits this variable, so that detached clusters can be found.</summary>
    private const string OwnerVariable = "REDOUBT_TEST_SUITE";

    private const int LinesOfCrash = 40;

    /// <summary>Variables for the suite. Null removes one.</summary>
    public Dictionary<string, string?> Variables { get; } = TestSuite.VariablesOf(tier).ToDictionary(v => v.Key, string? (v) => v.Value);

    public string Log => files + ".log";

    /// <summary>Whether the suite was stopped before its end. Its results are then only the failures so far.</summary>
    public bool WasStopped { get; private set; }

    /// <summary>The suites share the cores, so the longest takes as long as its whole tier.</summary>
    private TimeSpan Timeout => TimeSpan.FromHours(tier switch { TestTier.Soak => 8, TestTier.Full => 5, _ => 2 });

    /// <summary>The failures in the log of a suite that is still running. A test that has run for 15 minutes counts as hung.</summary>
    public static IEnumerable<TestCaseResult> FailuresIn(string logged, string log) => FailedOrHung().Matches(logged)
        .Select(match => match.Groups["test"].Value).Distinct()
        .Select(name => new TestCaseResult(name, TestOutcome.Failed, 0, $"It failed or hung before its suite was stopped; see {log}."));

    /// <summary>Runs tests of one suite, which are all exclusive or none. The deadline stops the suite, and cancelling kills it.</summary>
    public async Task<IReadOnlyList<TestCaseResult>> RunAsync(
        IReadOnlyList<TestMethod> tests, CancellationToken deadline, CancellationToken cancellation)
    {
        // The deadline may come before the shell has created the log.
        await File.WriteAllTextAsync(Log, "", cancellation);
        using var process = Process.Start(StartInfo(tests))!;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline, cancellation);
        stop.CancelAfter(Timeout);
        await process.WaitForExitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        WasStopped = !process.HasExited;
        if (WasStopped)
        {
            // The log is read first, because the stop itself fails the running tests.
            var failures = FailuresIn(await File.ReadAllTextAsync(Log, CancellationToken.None), Log).ToList();
            await StopAsync(process, cancellation);
            return deadline.IsCancellationRequested ? failures : [.. failures, Crash($"was stopped after {Timeout.TotalMinutes} minutes")];
        }

        var results = ReadResults();
        if (results.Count == 0 || (process.ExitCode != 0 && !results.Any(r => r.Outcome == TestOutcome.Failed)))
        {
            return [.. results, Crash(process.ExitCode == 0 ? "reported no test" : $"ended with status {process.ExitCode}")];
        }

        return results;
    }

    [GeneratedRegex(
        @"^ *(?<test>\S.*) \[FAIL\]$|\[Long Running Test\] '(?<test>.*)', Elapsed: (?!00:0|00:1[0-4])", RegexOptions.Multiline)]
    private static partial Regex FailedOrHung();

    private ProcessStartInfo StartInfo(IReadOnlyList<TestMethod> tests)
    {
        string[] arguments =
        [
            tests[0].Suite.Assembly, "-result-xml", files + ".xml", "-noColor", "-noAutoReporters", "-longRunning", "300",
            .. tests[0].IsExclusive ? ["-parallelMode", "none"] : Array.Empty<string>(),
            .. tests.SelectMany(test => (string[])["-method", test.Name]),
        ];

        // A file, not a pipe: a process that a test leaves behind would hold a pipe open, and this run with it.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >\"$0\" 2>&1", Log, RepositoryLayout.DotnetHost, .. arguments])
        {
            WorkingDirectory = RepositoryLayout.Root,
        };
        Variables["REDOUBT_ROOT"] = RepositoryLayout.Root;
        Variables["REDOUBT_HOME"] = RepositoryLayout.Home;
        Variables[OwnerVariable] = files;

        // The launcher's delay suits short commands. A suite meets new methods all the time, and would never get optimized code.
        Variables["DOTNET_TC_CallCountingDelayMs"] = null;
        foreach (var (name, value) in Variables)
        {
            start.Environment[name] = value;
        }

        return start;
    }

    /// <summary>Lets xUnit cancel its tests, then kills what is left, detached clusters included.</summary>
    private async Task StopAsync(Process process, CancellationToken cancellation)
    {
        if (!cancellation.IsCancellationRequested && ProcessTree.Signal(process.Id, ProcessTree.Interrupt))
        {
            await process.WaitForExitAsync(cancellation).WaitAsync(StopTimeout, cancellation)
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
            return environment.Contains($"{OwnerVariable}={files}")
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
            return TestCaseResult.Read(XDocument.Load(files + ".xml"));
        }
        catch (Exception e) when (e is FileNotFoundException or XmlException)
        {
            return [];
        }
    }
}
