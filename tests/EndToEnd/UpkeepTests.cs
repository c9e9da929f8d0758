using System.Diagnostics;
using System.Globalization;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>What is renewed under a database that nobody restarts for it.</summary>
[Collection(Collections.Alone)]
public sealed class UpkeepTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    /// <summary>The chart of the last release, then that of these sources. The operator is the same in both: images of a release are in no repository.</summary>
    [Fact]
    public async Task The_chart_is_upgraded_from_the_last_release_and_no_database_restarts()
    {
        var released = Directory.GetFiles(Path.Combine(Repository.Root, "tests", "releases"), "*.tgz").Single();
        var version = (await File.ReadAllLinesAsync(Path.Combine(Repository.Root, "charts", "redoubt", "Chart.yaml"))).Single(l => l.StartsWith("appVersion: ", StringComparison.Ordinal)).Split(' ')[1];
        await UntouchedAsync(async database =>
        {
            foreach (var (chart, release, memory) in new[] { (released, "last", "21MB"), (null, "next", "22MB") })
            {
                var before = (await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items.Select(p => p.Name()).ToList();
                await Target.InstallAsync(chart, "--set", $"podAnnotations.release={release},image.tag={version},computeImage.tag={version}");
                await Wait.UntilAsync(
                    async () => !(await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items.Select(p => p.Name()).Intersect(before).Any(), TimeSpan.FromMinutes(3), database.StoryAsync);
                await database.PatchAsync($$"""{"postgres":{"parameters":{"work_mem":"{{memory}}"} } }""");
                await Wait.UntilAsync(async () => await database.SqlAsync("show work_mem") is string now && now == memory, TimeSpan.FromMinutes(2), database.StoryAsync);
            }
        });
    }

    [Fact]
    public async Task Certificates_of_all_processes_are_renewed_while_clients_write()
    {
        await UntouchedAsync(async database =>
        {
            var before = await ShownUntilAsync(database);
            var clock = Stopwatch.StartNew();
            await Target.Client.DeleteNamespacedSecretAsync($"{database.Name}-tls", database.Namespace);
            await Wait.UntilAsync(
                async () => await ShownUntilAsync(database) is { } now && now.Count == before.Count && now.All(p => p.Value > before[p.Key]), TimeSpan.FromMinutes(4), database.StoryAsync);
            Console.WriteLine($"{before.Count} processes show new certificates after {clock.Elapsed.TotalSeconds:0.0} s");
        });
    }

    /// <summary>When the certificate ends that each process shows, by pod, as its metrics have it; none where pods cannot be reached from here.</summary>
    private async Task<Dictionary<string, double>> ShownUntilAsync(Database database)
    {
        _ = Target.Local;
        const string Metric = "redoubt_tls_certificate_expires_timestamp_seconds";
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
        var shown = new Dictionary<string, double>();
        foreach (var pod in (await LivingAsync(database)).Where(p => p.Status.Phase == "Running"))
        {
            var port = pod.Spec.Containers[0].Ports.Single(p => p.Name == "http").ContainerPort;
            var line = (await http.GetStringAsync($"http://{pod.Status.PodIP}:{port}/metrics")).Split('\n').Single(l => l.StartsWith(Metric, StringComparison.Ordinal));
            shown[pod.Name()] = double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
        }
        return shown;
    }

    /// <summary>Its pods, without a compute that an earlier test's fault has replaced and that is still going.</summary>
    private static async Task<IEnumerable<V1Pod>> LivingAsync(Database database) => (await database.PodsAsync())
        .Where(p => p.Metadata.DeletionTimestamp is null && p.Status.ContainerStatuses?.Any(c => c.State.Terminated is not null) != true);

    private async Task UntouchedAsync(Func<Database, Task> renew)
    {
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var before = await LivesAsync();
        await renew(database);
        await database.IsWholeAsync();
        await ledger.AdvancesAsync(TimeSpan.FromSeconds(60));
        await ledger.NothingIsLostAsync();
        Assert.Equal(before, await LivesAsync());

        async Task<List<string>> LivesAsync() => [.. (await LivingAsync(database)).Select(p => $"{p.Name()} {p.Uid()} {p.Status.ContainerStatuses.Sum(s => s.RestartCount)}").Order(StringComparer.Ordinal)];
    }
}
