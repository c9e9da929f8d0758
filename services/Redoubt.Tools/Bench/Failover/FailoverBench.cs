using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Xml;
using System.Xml.Linq;
using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing;

namespace Redoubt.Tools.Bench.Failover;

/// <summary>
/// Times failovers on a Kubernetes of three nodes. The end-to-end suite owns that cluster, so this builds the suite, runs its class
/// FailoverBenchmark, and reads the samples as they are written.
/// </summary>
internal sealed class FailoverBench(BenchRun run) : Measurement(run)
{
    private const string Class = "Redoubt.EndToEnd.Failover.FailoverBenchmark";

    /// <summary>Tells images/rootfs.sh which build to put into the images.</summary>
    private const string BuildVariable = "REDOUBT_IMAGE_BUILD";

    private static readonly NumberOption Rounds = NumberOption.Rounds(2, "How often each fault is measured.");

    private static readonly ChoiceOption Part = new(
        ChoiceOption.PartName,
        "Only one fault. switchover: a planned one; pod: the primary's pod is deleted; cut: its node is cut off; "
            + "power: its node is powered off; operator: the same, with the leading operator on that node.",
        [.. FailoverSample.Parts]);

    public static Benchmark Declaration => new("failover", run => new FailoverBench(run).RunAsync())
    {
        Summary = "Time from a fault to the next commit, on a three-node Kubernetes that it starts on this machine. "
            + "The baseline is the time that Kubernetes itself takes to react. Needs root.",
        Example = "--part cut --rounds 5",
        Options = [Part, Rounds],
        StartsSides = false,
    };

    /// <exception cref="CliException">This machine cannot run the cluster, or a round failed.</exception>
    public async Task RunAsync()
    {
        var suite = TestSuite.In(RepositoryLayout.Root).Single(s => s.Name == "Redoubt.EndToEnd");
        string folder = Directory.CreateDirectory(Path.Combine(RepositoryLayout.Home, "bench-failover")).FullName;
        Array.ForEach(Directory.GetFiles(folder), File.Delete);
        string log = Path.Combine(folder, "log"), xml = Path.Combine(folder, "result.xml"), file = Path.Combine(folder, "samples.jsonl");
        Say("building the end-to-end suite");
        using (var build = Process.Start(Dotnet(log, "build", suite.Folder, "-c", "Release", "-v", "q", "-p:RunAnalyzers=false"))!)
        {
            if (await Tool.EndAsync(build, Cancellation) != 0)
            {
                throw new CliException($"The end-to-end suite does not build; see {log}.");
            }
        }

        Say("making the images, and starting Kubernetes and a database");
        var start = Dotnet(log, suite.Assembly, "-class", Class, "-result-xml", xml, "-noColor", "-noAutoReporters");
        start.Environment["REDOUBT_SOAK"] = "1";
        start.Environment[BuildVariable] = Environment.GetEnvironmentVariable(BuildVariable) is { Length: > 0 } kind ? kind : "release";
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        start.Environment[FailoverSample.PartsVariable] = string.Join(',', Run.Parts);
        start.Environment[FailoverSample.RoundsVariable] = Value(Rounds).ToString(CultureInfo.InvariantCulture);
        start.Environment[FailoverSample.FileVariable] = file;

        // No fault is ever injected into the user's own cluster.
        start.Environment.Remove("KUBECONFIG");
        var samples = await CollectAsync(start, file);
        if (Failure(xml, log) is { } failure)
        {
            throw new CliException(failure);
        }

        string images = Environment.GetEnvironmentVariable("REDOUBT_E2E_ROOTFS") is { Length: > 0 } given
            ? given
            : Path.Combine(RepositoryLayout.Home, "images");
        Report.Build = ServiceBuild.Describe($"{images}/redoubt/rootfs/redoubt/Redoubt.Storage");
        FailoverReport.Fill(Report, samples);
    }

    /// <summary>Its output goes to a file, not a pipe, which the cluster's processes would hold open.</summary>
    private static ProcessStartInfo Dotnet(string log, params string[] arguments) =>
        new("/bin/sh", ["-c", "exec \"$@\" >\"$0\" 2>&1", log, RepositoryLayout.DotnetHost, .. arguments])
        {
            WorkingDirectory = RepositoryLayout.Root,
        };

    private async Task<List<FailoverSample>> CollectAsync(ProcessStartInfo start, string file)
    {
        await File.WriteAllTextAsync(file, "", Cancellation);
        var samples = new List<FailoverSample>();
        using var process = Process.Start(start)!;
        var running = Tool.EndAsync(process, Cancellation);
        for (bool ended = false; !ended;)
        {
            ended = await Task.WhenAny(running, Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None)) == running;

            // What follows the last line feed is still being written.
            foreach (string line in (await File.ReadAllTextAsync(file, CancellationToken.None)).Split('\n')[samples.Count..^1])
            {
                var sample = JsonSerializer.Deserialize<FailoverSample>(line)!;
                samples.Add(sample);
                Say($"{FailoverReport.NameOf(sample.Part)}: next commit after {sample.Seconds:0.00} s");
            }
        }

        await running;
        return samples;
    }

    private static string? Failure(string xml, string log)
    {
        IReadOnlyList<TestCaseResult> results;
        try
        {
            results = TestCaseResult.Read(XDocument.Load(xml));
        }
        catch (Exception e) when (e is FileNotFoundException or XmlException)
        {
            results = [];
        }

        return results.FirstOrDefault(result => result.Outcome != TestOutcome.Passed) switch
        {
            { Outcome: TestOutcome.Skipped } skipped => $"bench failover cannot run here: {FirstLine(skipped)}.",
            { } failed => $"The benchmark failed ({FirstLine(failed)}); see {log}.",
            null => results.Count == 0 ? $"The benchmark ended without a result; see {log}." : null,
        };

        static string FirstLine(TestCaseResult result) => result.Detail.Split('\n')[0].TrimEnd('.', ' ');
    }
}
