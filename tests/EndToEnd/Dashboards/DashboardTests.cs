using System.Text.Json;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Dashboards;

/// <summary>
/// Takes a cluster through its failures while Prometheus scrapes it. tests/dashboards then judges every panel and alert at the time of
/// each state. A second cluster of the same name sleeps in another namespace.
/// </summary>
[Collection(Collections.Alone)]
public sealed class DashboardTests(InstalledFixture installed)
{
    /// <summary>The dashboards' rate interval in this test.</summary>
    private const int RateSeconds = 20;

    /// <summary>The alerts have been evaluated within this time.</summary>
    private const int AlertSeconds = 10;

    private const string Small = "resources: {requests: {cpu: 10m, memory: 128Mi}}";

    private readonly Dictionary<string, long> _times = [];

    private Target Target => installed.Target;

    [Fact]
    public async Task Every_panel_and_alert_shows_what_is_expected_in_each_state()
    {
        _ = Target.Local;
        Assert.SkipWhen(Tool.OnPath("prometheus") is null, "Prometheus is not installed: apt-get install prometheus");
        Assert.SkipWhen(Tool.OnPath("npm") is null, "npm is not installed; install Node.js 26");
        string scripts = Path.Combine(Repository.Root, "tests", "dashboards");
        await SharedSetup.RunAsync(() => Tool.RunOutsideAsync(Path.Combine(scripts, "install.sh"), []));
        string folder = Path.Combine(Repository.Root, ".redoubt", "test-logs", "dashboards"), run = Path.Combine(folder, "run.json");
        Directory.CreateDirectory(folder).Delete(recursive: true);
        Directory.CreateDirectory(folder);

        var shop = new Database(Target, $"{installed.Namespace}-production", "shop");
        var twin = new Database(Target, $"{installed.Namespace}-preview", "shop");
        await using var store = await Target.StartS3Async();
        await using var prometheus = new PrometheusServer(Target, folder, [shop.Namespace, twin.Namespace]);
        try
        {
            await CreateAsync(shop, twin, store);
            await using var client = new ShopClient(shop);
            await PassThroughStatesAsync(shop, prometheus);
        }
        finally
        {
            var observed = new { shop = shop.Namespace, twin = twin.Namespace, times = _times };
            await File.WriteAllTextAsync(run, JsonSerializer.Serialize(observed));
            await ScaleOperatorAsync(2);
            await shop.DeleteNamespaceAsync();
            await twin.DeleteNamespaceAsync();
            await Target.OperatorIsReadyAsync();
        }

        Console.WriteLine(await Tool.RunAsync("node", [Path.Combine(scripts, "check-states.mjs"), prometheus.Url, run]));
    }

    private static Task<string> SetStoreKeyAsync(Database shop, string key) => shop.ApplyAsync($$"""
        apiVersion: v1
        kind: Secret
        metadata: {name: backups}
        stringData: {AWS_ACCESS_KEY_ID: {{S3Server.Key}}, AWS_SECRET_ACCESS_KEY: {{key}} }
        """);

    /// <summary>The operator reports on a paused cluster and replaces none of its pods, so a failure lasts.</summary>
    private static async Task PauseAsync(Database shop)
    {
        await shop.PatchAsync("""{"paused":true}""");
        await shop.UntilAsync("the pause", async () => await shop.ReadAsync() is var cluster
            && (long?)cluster["status"]!["observedGeneration"] == (long?)cluster["metadata"]!["generation"]);
    }

    private async Task PassThroughStatesAsync(Database shop, PrometheusServer prometheus)
    {
        // A state is recognized by raw metrics, never by a query of the dashboards.
        string of = $"namespace='{shop.Namespace}'";
        string writing = $"irate(redoubt_vdl_bytes{{{of}}}[15s]) > 0", noOperator = "absent(redoubt_operator_leader)";
        string[] operated = ["count(redoubt_operator_leader == 1) == 2", "redoubt_cluster_sleeping == 2"];
        string[] serving = [.. operated, writing, Condition("Ready", 1), Condition("StorageHealthy", 1), Answering(2)];
        string[] streaming = ["redoubt_cluster_stream_ready == 1", "irate(redoubt_stream_events_total[15s]) > 0"];
        string[] archiving = [Condition("Archiving", 1), "redoubt_storage_archive_restorable == 1"];
        string[] healthy =
        [
            .. serving, .. streaming, .. archiving, Pods(7), Condition("Degraded", 0), "redoubt_cluster_branches{phase='Sleeping'} == 1",
            "pg_stat_user_tables_n_dead_tup", "count(count by (pod) (pg_stat_statements_calls_total)) == 2",
        ];
        await ObserveAsync("healthy", RateSeconds, healthy);

        await SetStoreKeyAsync(shop, "wrong");
        await ObserveAsync(
            "stalledArchive", AlertSeconds,
            [.. serving, .. streaming, Pods(7), Condition("Archiving", 0), "min(redoubt_storage_archive_lag_seconds) > 20"]);
        await SetStoreKeyAsync(shop, S3Server.Key);

        await PauseAsync(shop);
        await DeletePodsAsync(shop, "redoubt.dev/stream=sales");
        await ObserveAsync("deadStream", AlertSeconds, [.. serving, .. archiving, Pods(6), "redoubt_cluster_stream_ready == 0"]);
        await ResumeAsync(1);

        await ScaleOperatorAsync(0);
        await ObserveAsync("noOperator", RateSeconds, [noOperator, writing, Pods(7), Answering(2)]);
        await shop.PatchAsync("""{"paused":true}""");
        await DeletePodsAsync(shop, "redoubt.dev/role=compute");
        await ObserveAsync("noPrimaryOrOperator", 1, [noOperator, Pods(6), Answering(1)]);
        await ScaleOperatorAsync(2);
        await ObserveAsync("noPrimary", RateSeconds, [.. operated, Pods(6), Answering(1), Condition("Ready", 0)]);
        await ResumeAsync(RateSeconds);

        // The primary's pod stays, and stops PostgreSQL when its lease ends.
        await PauseAsync(shop);
        await DeletePodsAsync(shop, "redoubt.dev/role=storage,redoubt.dev/index!=0");
        await ObserveAsync(
            "noQuorum", RateSeconds,
            [.. operated, Pods(5), Condition("WriteQuorum", 0), Condition("FaultTolerant", 0), Condition("Ready", 0), Answering(1)]);

        string Condition(string type, int value) => $"redoubt_cluster_condition{{{of},type='{type}'}} == {value}";
        string Pods(int count) => $"sum(up{{{of}}}) == {count} and count(up{{{of}}}) == {count} and min(up) == 1";
        string Answering(int count) => $"sum(pg_up{{{of}}}) == {count}";

        async Task ObserveAsync(string state, int seconds, string[] facts)
        {
            _times[state] = await prometheus.ObserveAsync(shop, state, seconds, facts);
            Console.WriteLine($"{state} at {_times[state]}");
        }

        async Task ResumeAsync(int seconds)
        {
            await shop.PatchAsync("""{"paused":false}""");
            await ObserveAsync("recovered", seconds, healthy);
        }
    }

    private async Task CreateAsync(Database shop, Database twin, S3Server store)
    {
        await Target.MakeNamespaceAsync(shop.Namespace);
        await Target.MakeNamespaceAsync(twin.Namespace);
        await SetStoreKeyAsync(shop, S3Server.Key);
        Assert.DoesNotMatch("(?i)error|invalid", await twin.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec:
              storage: {copies: 1, size: 1Gi, {{Small}} }
              sleepAfter: 5s
              gateway: {instances: 1, releasePodAfter: 1s}
              monitoring: {podMonitor: true}
            """) + await shop.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec:
              postgres: {parameters: {max_connections: 100, wal_level: logical, shared_preload_libraries: pg_stat_statements} }
              databases: [{name: postgres, extensions: [pg_stat_statements]}]
              replicas: 1
              storage: {copies: 3, size: 1Gi, {{Small}} }
              gateway: {instances: 1, pool: {}, reads: Auto}
              objectStore: {url: "s3://{{S3Server.Bucket}}/shop", endpoint: "{{store.Endpoint}}", secretName: backups, verify: "0 0 29 2 *"}
              monitoring: {podMonitor: true}
            """));
        await shop.IsWholeAsync();
        await shop.SqlAsync(ShopClient.Schema);
        Assert.DoesNotMatch("(?i)error|invalid", await shop.ApplyAsync($$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: events}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } }
            ---
            apiVersion: redoubt.dev/v1alpha1
            kind: ChangeStream
            metadata: {name: sales}
            spec: {cluster: shop, folder: {claimName: events}, {{Small}}, reader: { {{Small}} } }
            ---
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseBranch
            metadata: {name: trial}
            spec: {cluster: shop, compute: {sleepAfter: 5s} }
            """));
        await shop.IsReadyAsync("changestreams", "sales");
    }

    private async Task DeletePodsAsync(Database shop, string labels)
    {
        var pods = (await Target.Client.ListNamespacedPodAsync(shop.Namespace, labelSelector: labels)).Items;
        Assert.NotEmpty(pods);
        foreach (var pod in pods)
        {
            await Target.Client.DeleteNamespacedPodAsync(pod.Name(), shop.Namespace, gracePeriodSeconds: 1);
        }
    }

    private async Task ScaleOperatorAsync(int replicas)
    {
        string name = (await Target.Client.ListNamespacedDeploymentAsync(Target.OperatorNamespace)).Items.Single().Name();
        await Target.Client.PatchNamespacedDeploymentScaleAsync(
            new V1Patch(new { spec = new { replicas } }, V1Patch.PatchType.MergePatch), name, Target.OperatorNamespace);
    }
}
