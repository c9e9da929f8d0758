using System.Globalization;
using System.Text.Json;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing;

namespace Redoubt.Tools.Bench.Failover;

/// <summary>
/// <c>bench failover</c>: times failovers on a Kubernetes cluster of three nodes. Only the end-to-end test suite can start that cluster. So
/// this benchmark builds the suite, runs its class FailoverBenchmark, and reads the samples from a file as they are written.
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
        string file = Path.Combine(folder, "samples.jsonl");
        await TestSession.BuildAsync("tests/EndToEnd", Cancellation);

        Say("making the images, and starting Kubernetes and a database");
        var process = new SuiteProcess(Path.Combine(folder, "suite"), TestTier.Soak);
        process.Variables[BuildVariable] = Environment.GetEnvironmentVariable(BuildVariable) is { Length: > 0 } kind ? kind : "release";
        process.Variables[FailoverSample.PartsVariable] = string.Join(',', Run.Parts);
        process.Variables[FailoverSample.RoundsVariable] = Value(Rounds).ToString(CultureInfo.InvariantCulture);
        process.Variables[FailoverSample.FileVariable] = file;

        // KUBECONFIG is removed, so that no fault is ever injected into the user's own cluster.
        process.Variables["KUBECONFIG"] = null;
        await File.WriteAllTextAsync(file, "", Cancellation);
        var running = process.RunAsync([new TestMethod(suite, Class, "*", IsExclusive: true)], CancellationToken.None, Cancellation);
        var samples = await CollectAsync(running, file);
        if ((await running).FirstOrDefault(result => result.Outcome != TestOutcome.Passed) is { } failure)
        {
            string reason = failure.Detail.Split('\n')[0].TrimEnd('.', ' ');
            throw new CliException(failure.Outcome == TestOutcome.Skipped
                ? $"bench failover cannot run here: {reason}."
                : $"The benchmark failed ({reason}); see {process.Log}.");
        }

        string images = Environment.GetEnvironmentVariable("REDOUBT_E2E_ROOTFS") is { Length: > 0 } given
            ? given
            : Path.Combine(RepositoryLayout.Home, "images");
        Report.Build = ServiceBuild.Describe($"{images}/redoubt/rootfs/redoubt/Redoubt.Storage");
        FailoverReport.Fill(Report, samples);
    }

    private async Task<List<FailoverSample>> CollectAsync(Task running, string file)
    {
        var samples = new List<FailoverSample>();
        for (bool ended = false; !ended;)
        {
            ended = await Task.WhenAny(running, Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None)) == running;

            // Only complete lines that are new are read. The text after the last line feed is still being written.
            foreach (string line in (await File.ReadAllTextAsync(file, CancellationToken.None)).Split('\n')[samples.Count..^1])
            {
                var sample = JsonSerializer.Deserialize<FailoverSample>(line)!;
                samples.Add(sample);
                Say($"{FailoverReport.NameOf(sample.Part)}: next commit after {sample.Seconds:0.00} s");
            }
        }

        return samples;
    }
}
