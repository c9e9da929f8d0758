using System.Globalization;
using System.Text.Json;
using k8s;
using k8s.Models;
using Redoubt.Tools.Bench.Failover;

namespace Redoubt.EndToEnd.Failover;

/// <summary>
/// The measurements of <c>./redoubt bench failover</c>, which starts this class and names the parts, the rounds and a file for the samples.
/// Among the soaks it runs every part once. No time is asserted.
/// </summary>
[Collection(Collections.Alone)]
public sealed class FailoverBenchmark(InstalledFixture installed, FailoverFixture shared) : IClassFixture<FailoverFixture>
{
    private bool _sawNotReady;

    private Target Target => installed.Target;

    [Fact]
    [Soak]
    public async Task Commits_resume_after_each_fault_with_the_default_timers_of_Kubernetes()
    {
        var parts = Environment.GetEnvironmentVariable(FailoverSample.PartsVariable)?.Split(',') ?? FailoverSample.Parts;
        int rounds = int.Parse(Environment.GetEnvironmentVariable(FailoverSample.RoundsVariable) ?? "1", CultureInfo.InvariantCulture);
        var database = await shared.DatabaseAsync();
        foreach (string part in Enumerable.Repeat(parts, rounds).SelectMany(round => round))
        {
            string line = JsonSerializer.Serialize(await MeasureAsync(database, part));
            TestContext.Current.TestOutputHelper?.WriteLine(line);
            if (Environment.GetEnvironmentVariable(FailoverSample.FileVariable) is { Length: > 0 } file)
            {
                await File.AppendAllTextAsync(file, line + "\n");
            }
        }
    }

    private async Task<FailoverSample> MeasureAsync(ReplicatedDatabase database, string part)
    {
        var cluster = Target.Local;
        var (primary, replica) = await (FailoverSample.LosesNode(part) ? database.SettledAsync() : database.HealthyAsync());
        string node = primary.Spec.NodeName;
        if (FailoverSample.LosesNode(part))
        {
            await new OperatorPlacement(Target).ArrangeAsync(node, part == FailoverSample.NodeWithOperator);
        }

        await using var writer = await database.WriteAsync();
        await database.UntilAsync("a second of commits", () => Task.FromResult(writer.Commits.Count >= 50));
        var before = await database.NextCommitAsync(writer);
        var fault = RowWriter.Now;
        await (part switch
        {
            FailoverSample.Switchover => database.RequestSwitchoverAsync(replica),
            FailoverSample.PodDeleted => Target.Client.DeleteNamespacedPodAsync(primary.Name(), primary.Namespace()),
            FailoverSample.NodeCutOff => cluster.CutAsync(node),
            _ => cluster.PowerOffAsync(node),
        });
        var first = await database.CommitOnNewPrimaryAsync(writer, before);

        double? kubernetes = null;
        if (!FailoverSample.LosesNode(part))
        {
            kubernetes = await SecondsUntilAsync("a new pod is Ready", async () => (await database.Database.PodsAsync("replica"))
                .Any(pod => pod.Serves() && pod.Uid() != replica.Uid() && pod.Uid() != primary.Uid()));
        }
        else
        {
            if (!_sawNotReady)
            {
                // Once: it takes most of a minute, and is the same for every silent node.
                kubernetes = await SecondsUntilAsync($"{node} is NotReady", async () => !(await Target.ReadyNodesAsync()).Contains(node));
                _sawNotReady = true;
            }

            await (part == FailoverSample.NodeCutOff ? cluster.MendAsync(node) : cluster.PowerOnAsync(node));
        }

        await database.VerifyAsync(writer);
        double gap = writer.LongestGap(fault, first.Acknowledged).TotalSeconds;
        return new FailoverSample(part, (first.Acknowledged - fault).TotalSeconds, gap, kubernetes, writer.Commits.Count);

        async Task<double> SecondsUntilAsync(string what, Func<Task<bool>> condition)
        {
            await database.UntilAsync(what, condition);
            return (RowWriter.Now - fault).TotalSeconds;
        }
    }
}
