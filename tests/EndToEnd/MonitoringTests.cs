using System.Diagnostics;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Npgsql;
using Redoubt.Local.Children;

namespace Redoubt.EndToEnd;

/// <summary>A real Prometheus with the chart's alerts scrapes the real processes of a busy cluster, as the monitors that chart and operator make would have it.</summary>
[Collection(Collections.Standard)]
public sealed class MonitoringTests(InstalledFixture installed)
{
    private const string Cluster = "orders";

    private Target Target => installed.Target;

    [Fact]
    public async Task Every_panel_of_the_dashboards_has_data_and_a_healthy_cluster_alerts_nobody()
    {
        _ = installed.Target.Local; // pods are reached at their own addresses
        var program = Tool.OnPath("prometheus");
        Assert.SkipWhen(program is null, "Prometheus is not installed: apt-get install prometheus");
        var pictures = Environment.GetEnvironmentVariable("REDOUBT_E2E_PICTURES");
        var database = await installed.StandardAsync();
        if (pictures is not null)
        {
            await ScaleAsync(database, 1);
        }
        await using var ledger = await Ledger.StartAsync(database);
        await database.SqlAsync("create table returns as select i, i * 3 as price from generate_series(1, 1000) i");
        await database.SqlAsync("delete from returns where i <= 100");
        var folder = Directory.CreateTempSubdirectory("redoubt-prometheus").FullName;
        var port = FreePorts.Take(1)[0];
        var config = Path.Combine(folder, "prometheus.yaml");
        await File.WriteAllTextAsync(config, await ConfigurationAsync(database));
        using var prometheus = Process.Start(new ProcessStartInfo(
            program, ["--config.file", config, "--storage.tsdb.path", Path.Combine(folder, "data"), "--web.listen-address", $"127.0.0.1:{port}", "--log.level", "error"]))!;
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        try
        {
            var left = Panels().ToList();
            Assert.NotEmpty(left);
            await ClusterWait.UntilAsync(
                "data in every panel",
                async () =>
                {
                    foreach (var panel in left.ToList())
                    {
                        var answer = await AskAsync(http, "/api/v1/query?query=" + Uri.EscapeDataString(panel.Query));
                        Assert.True((string?)answer["status"] == "success", $"{panel}: {answer}");
                        if (answer["data"]!["result"]!.AsArray().Any(s => (string?)s!["value"]![1] != "NaN"))
                        {
                            left.Remove(panel);
                        }
                    }

                    return left.Count == 0;
                },
                () => Task.FromResult($"These have none: {string.Join('\n', left)}"), () => left.Count);
            var rules = (await AskAsync(http, "/api/v1/rules"))["data"]!["groups"]!.AsArray().SelectMany(g => g!["rules"]!.AsArray()).ToList();
            Assert.NotEmpty(rules);
            Assert.All(rules, r => Assert.True((string?)r!["health"] == "ok" && (string?)r["state"] != "firing", r.ToJsonString()));
            await database.SqlAsync("drop table returns");
            if (pictures is not null)
            {
                await DrawAsync(http, database, pictures);
                await ScaleAsync(database, 0);
            }
        }
        finally
        {
            prometheus.Kill();
            await prometheus.WaitForExitAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task Logs_of_all_pods_are_one_JSON_object_a_line_and_statements_in_them_are_whole()
    {
        var database = await installed.StandardAsync();
        const string Statement = "select 1 /\n\t0 -- two lines";
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => database.SqlAsync(Statement));
        var primary = (string)(await database.ReadAsync())["status"]!["primary"]!;
        await database.UntilAsync(
            "the statement in the log", async () => (await Target.WholeLogAsync(database.Namespace, primary)).Contains("two lines"));
        using var steady = await Target.KeepOperatorAsync();
        await Target.OperatorIsReadyAsync();

        // An operator that another test has just killed may still have looked ready.
        List<V1Pod> pods = [];
        await database.UntilAsync(
            "nine running pods",
            async () => (pods = [.. (await database.PodsAsync()).Concat((await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items).Where(p => p.Status?.Phase == "Running" && p.Metadata.DeletionTimestamp is null && p.Status.ContainerStatuses.All(c => c.State.Running is not null))]).Count >= 9);
        var statements = new List<string?>();
        foreach (var pod in pods)
        {
            var log = await Target.WholeLogAsync(pod.Namespace(), pod.Name());
            foreach (var line in log.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                try
                {
                    var entry = JsonDocument.Parse(line).RootElement;
                    statements.Add(entry.TryGetProperty("State", out var state) && state.TryGetProperty("statement", out var statement) ? statement.GetString() : null);
                    Assert.NotEmpty(entry.GetProperty("Message").GetString() ?? "");
                }
                catch (JsonException)
                {
                    Assert.Fail($"{pod.Name()} says: {line}");
                }
            }
        }
        Assert.Contains(Statement, statements);
    }

    private static IEnumerable<string> Dashboards => Directory.GetFiles(Path.Combine(Repository.Root, "charts", "redoubt", "monitoring", "dashboards"), "*.json");

    /// <summary>Titles and queries, with the variables' values put in.</summary>
    private static IEnumerable<(string Title, string Query)> Panels() =>
        from file in Dashboards
        let dashboard = JsonNode.Parse(File.ReadAllText(file))!
        from panel in dashboard["panels"]!.AsArray()
        from target in panel!["targets"]!.AsArray()
        select ($"{dashboard["title"]}, {panel["title"]}", Fill((string)target!["expr"]!));

    private static string Fill(string query) => query
        .Replace("$__rate_interval", "20s", StringComparison.Ordinal).Replace("$namespace", "e2e", StringComparison.Ordinal).Replace("$cluster", Cluster, StringComparison.Ordinal);

    private static async Task ScaleAsync(Database database, int replicas)
    {
        await database.PatchAsync($$"""{"replicas":{{replicas}}}""");
        await database.UntilAsync(
            $"{replicas} replicas", async () => (await database.PodsAsync("replica")).Count(Pods.Serves) == replicas);
    }

    /// <summary>Minutes of a shop's day, in the middle of which the primary dies, as pictures for the documentation.</summary>
    private async Task DrawAsync(HttpClient http, Database database, string folder)
    {
        var begin = DateTimeOffset.UtcNow;
        await database.SqlAsync("create table stock as select i as item, 100 as pieces, repeat('x', 100) as label from generate_series(1, 20000) i; create unique index on stock (item)");
        using var day = new CancellationTokenSource();
        var clients = Enumerable.Range(0, 4).Select(i => Task.Run(() => ShopAsync(database, i, day.Token))).ToList();
        await Task.Delay(TimeSpan.FromSeconds(100));
        await installed.Target.KillAsync(database.Namespace, (await database.PodsAsync("compute"))[^1].Metadata.Name);
        await Task.Delay(TimeSpan.FromSeconds(100));
        var end = DateTimeOffset.UtcNow;
        await day.CancelAsync();
        await Task.WhenAll(clients);
        await database.SqlAsync("drop table stock");
        Directory.CreateDirectory(folder);
        foreach (var file in Dashboards)
        {
            var picture = new DashboardPicture(async query => (await AskAsync(
                http, $"/api/v1/query_range?query={Uri.EscapeDataString(Fill(query.Replace("$__rate_interval", "1m", StringComparison.Ordinal)))}&start={begin.ToUnixTimeSeconds()}&end={end.ToUnixTimeSeconds()}&step=4"))["data"]!["result"]!.AsArray());
            await File.WriteAllTextAsync(Path.Combine(folder, Path.GetFileNameWithoutExtension(file) + ".svg"), await picture.DrawAsync(JsonNode.Parse(await File.ReadAllTextAsync(file))!));
        }
    }

    private static async Task ShopAsync(Database database, int seed, CancellationToken closing)
    {
        var random = new Random(seed);
        while (!closing.IsCancellationRequested)
        {
            try
            {
                await using var connection = await database.ConnectAsync();
                while (!closing.IsCancellationRequested)
                {
                    var item = random.Next(1, 20000);
                    await using var command = new NpgsqlCommand(
                        random.Next(20) switch
                        {
                            0 => "select sum(pieces) from stock",
                            < 8 => $"update stock set pieces = pieces - 1 where item = {item}",
                            _ => $"select label from stock where item = {item}",
                        },
                        connection);
                    await command.ExecuteNonQueryAsync(CancellationToken.None);
                    await Task.Delay(random.Next(30), CancellationToken.None);
                }
            }
            catch (NpgsqlException)
            {
                await Task.Delay(100, CancellationToken.None); // the primary is gone
            }
        }
    }

    private async Task<string> ConfigurationAsync(Database database)
    {
        var jobs = new List<string>();
        foreach (var pod in (await database.PodsAsync()).Where(p => p.Status.Phase == "Running"))
        {
            jobs.Add(Job(pod, $"namespace: e2e, cluster: kubernetes, redoubt_cluster: {Cluster}, pod: {pod.Name()}"));
        }

        foreach (var pod in (await installed.Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items)
        {
            jobs.Add(Job(pod, $"pod: {pod.Name()}"));
        }

        return $"""
            global: {"{"}scrape_interval: 1s, evaluation_interval: 1s{"}"}
            rule_files: [{Path.Combine(Repository.Root, "charts", "redoubt", "monitoring", "rules.yaml")}]
            scrape_configs:
            {string.Join('\n', jobs)}
            """;

        static string Job(V1Pod pod, string labels)
        {
            var http = pod.Spec.Containers[0].Ports.Single(p => p.Name == "http").ContainerPort;
            return $"  - {{job_name: {pod.Name()}, honor_labels: true, static_configs: [{{targets: ['{pod.Status.PodIP}:{http}'], labels: {{{labels}}}}}]}}";
        }
    }

    private static async Task<JsonNode> AskAsync(HttpClient http, string path)
    {
        try
        {
            using var answer = await http.GetAsync(path);
            return answer.StatusCode == HttpStatusCode.ServiceUnavailable
                ? throw new HttpRequestException("it is starting")
                : JsonNode.Parse(await answer.Content.ReadAsStringAsync())!;
        }
        catch (HttpRequestException)
        {
            return new JsonObject { ["status"] = "success", ["data"] = new JsonObject { ["result"] = new JsonArray(), ["groups"] = new JsonArray() } }; // it has not started yet
        }
    }
}
