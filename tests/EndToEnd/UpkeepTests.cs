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

        var standard = await installed.StandardAsync();
        await UntouchedAsync(async database =>
        {
            foreach (var (chart, release, memory) in new[] { (released, "last", "21MB"), (null, "next", "22MB") })
            {
                var before = (await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items.Select(p => p.Name()).ToList();
                await Target.InstallAsync(chart, "--set", $"podAnnotations.release={release},image.tag={version},computeImage.tag={version}");
                await database.UntilAsync(
                    "the earlier operator pods to go",
                    async () => !(await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items.Select(p => p.Name()).Intersect(before).Any());
                await database.PatchAsync($$"""{"postgres":{"parameters":{"work_mem":"{{memory}}"} } }""");
                await database.UntilAsync(
                    $"work_mem to be {memory}", async () => await database.SqlAsync("show work_mem") is string now && now == memory);
            }
        });
        await standard.HasTwoShardsAsync();
    }

    [Fact]
    public async Task Certificates_of_all_processes_are_renewed_while_clients_write()
    {
        await UntouchedAsync(async database =>
        {
            var before = await ShownUntilAsync(database);
            var clock = Stopwatch.StartNew();
            await Target.Client.DeleteNamespacedSecretAsync($"{database.Name}-tls", database.Namespace);
            await database.UntilAsync(
                "new certificates in all processes",
                async () => await ShownUntilAsync(database) is { } now && now.Count == before.Count && now.All(p => p.Value > before[p.Key]));
            Console.WriteLine($"{before.Count} processes show new certificates after {clock.Elapsed.TotalSeconds:0.0} s");
        });
    }

    /// <summary>When the certificate ends that each process shows, by pod, as its metrics have it; none where pods cannot be reached from here.</summary>
    private async Task<Dictionary<string, double>> ShownUntilAsync(Database database)
    {
        _ = Target.Local;
        const string Metric = "redoubt_tls_certificate_expires_timestamp_seconds";
        var shown = new Dictionary<string, double>();
        foreach (var pod in (await database.LivingPodsAsync()).Where(p => p.Status.Phase == "Running"))
        {
            var line = (await Target.Local.GetAsync(pod, "/metrics")).Split('\n').Single(l => l.StartsWith(Metric, StringComparison.Ordinal));
            shown[pod.Name()] = double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
        }
        return shown;
    }

    private async Task UntouchedAsync(Func<Database, Task> renew)
    {
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var before = await LivesAsync();
        await renew(database);
        await database.IsWholeAsync();
        await ledger.AdvancesAsync();
        await ledger.NothingIsLostAsync();
        Assert.Equal(before, await LivesAsync());

        async Task<List<string>> LivesAsync() => [.. (await database.LivingPodsAsync()).Select(p => $"{p.Name()} {p.Uid()} {p.Status.ContainerStatuses.Sum(s => s.RestartCount)}").Order(StringComparer.Ordinal)];
    }
}
