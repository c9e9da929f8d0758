using System.Diagnostics;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>From apply to delete, with the example of one copy; and what is refused or cannot come to be.</summary>
public sealed class LifecycleTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    private static string Minimal(string name, string storage = "copies: 1\n    size: 1Gi", string more = "") => $"""
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata:
          name: {name}
        spec:
          deletionPolicy: Delete
          storage:
            {storage}
        {more}
        """;

    private Task<string> ApplyAsync(string yaml) => Target.KubectlAsync(yaml, "-n", installed.Namespace, "apply", "-f", "-");

    [Fact]
    public async Task The_minimal_example_becomes_a_database_tells_its_story_and_is_deleted_without_remains()
    {
        var database = new Database(Target, installed.Namespace, "demo");
        var clock = Stopwatch.StartNew();
        var yaml = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "examples", "minimal.yaml"));
        Assert.Contains("databasecluster.redoubt.dev/demo created", await database.ApplyAsync(yaml + "  deletionPolicy: Delete\n"));
        await Target.KillOperatorAsync();
        using var steady = await Target.KeepOperatorAsync();
        await database.IsWholeAsync();
        Console.WriteLine($"one copy, from apply to ready: {clock.Elapsed.TotalSeconds:0.0} s");
        await database.SqlAsync("create table t as select i, md5(i::text) h from generate_series(1, 10000) i");
        Assert.Equal(10000L, await database.SqlAsync("select count(*) from t where h = md5(i::text)"));

        var line = await Target.KubectlAsync(null, "-n", database.Namespace, "get", "dbc", "demo", "-o", "wide");
        Assert.Matches(@"NAME +STATUS +SEGMENTS +REPLICAS +VERSION +BACKUP +AGE +EPOCH +PRIMARY +MESSAGE\ndemo +Ready +1/1 +0/0 +17 +\S+ +\d+ +demo-compute-1 +Ready", line);
        var story = await Target.KubectlAsync(null, "-n", database.Namespace, "describe", "dbc", "demo");
        Assert.Contains("Write Quorum", story.Replace("WriteQuorum", "Write Quorum"));
        await database.IsDescribedAsync("Normal +Ready ");

        var compute = (await database.PodsAsync("compute")).Single().Name();
        await Target.Client.DeleteNamespacedPodAsync(compute, database.Namespace);
        await database.IsDescribedAsync("Warning +NotReady ");
        await database.IsWholeAsync();
        Assert.Equal(10000L, await database.SqlAsync("select count(*) from t where h = md5(i::text)"));

        steady.Dispose();
        await Target.KubectlAsync(null, "-n", database.Namespace, "delete", "dbc", "demo", "--wait=false");
        await Target.KillOperatorAsync();
        await NothingRemainsAsync(database);
    }

    [Fact]
    public async Task A_deleted_cluster_keeps_its_data_for_a_successor_until_it_is_told_to_delete_them()
    {
        var database = new Database(Target, installed.Namespace, "kept");
        var yaml = Minimal("kept", "copies: 3\n    size: 1Gi").Replace("deletionPolicy: Delete", "deletionPolicy: Retain");
        Assert.Contains("created", await database.ApplyAsync(yaml));
        await database.IsWholeAsync();
        await database.SqlAsync("create table t as select i from generate_series(1, 1000) i");

        await DeleteAsync();
        var remains = await RemainsAsync(database);
        Assert.All((string[])["persistentvolumeclaim/kept-storage-0", "persistentvolumeclaim/kept-storage-2", "secret/kept-app", "secret/kept-superuser"], r => Assert.Contains(r, remains));
        Assert.DoesNotContain(remains, r => r.StartsWith("pod/", StringComparison.Ordinal));

        Assert.Contains("created", await database.ApplyAsync(yaml));
        await Target.KillOperatorAsync();
        await database.IsWholeAsync();
        Assert.Equal(1000L, await database.SqlAsync("select count(*) from t"));
        await database.UntilAsync(
            "the membership record to be rebuilt", async () => (await RemainsAsync(database)).Contains("configmap/kept-membership"));

        await Target.KubectlAsync(null, "-n", database.Namespace, "patch", "dbc", "kept", "--type=merge", "-p", """{"spec":{"deletionPolicy":"Delete"}}""");
        await DeleteAsync();
        await NothingRemainsAsync(database);

        async Task DeleteAsync()
        {
            await Target.KubectlAsync(null, "-n", database.Namespace, "delete", "dbc", "kept", "--wait=false");
            await Target.KillOperatorAsync();
            await ClusterWait.UntilAsync(
                "kept to be gone", async () => !(await RemainsAsync(database)).Any(r => r.Split('/')[0] is "databasecluster" or "pod" or "service"), () => ListRemainsAsync(database));
        }
    }

    /// <summary>The objects that are named after a cluster, as kind/name.</summary>
    private async Task<List<string>> RemainsAsync(Database database)
    {
        var (client, ns) = (Target.Client, database.Namespace);
        List<string> all =
        [
            .. (await database.NamesAsync("databaseclusters")).Select(name => $"databasecluster/{name}"),
            .. (await client.CoreV1.ListNamespacedPodAsync(ns)).Items.Select(o => $"pod/{o.Name()}"),
            .. (await client.CoreV1.ListNamespacedPersistentVolumeClaimAsync(ns)).Items.Select(o => $"persistentvolumeclaim/{o.Name()}"),
            .. (await client.CoreV1.ListNamespacedServiceAsync(ns)).Items.Select(o => $"service/{o.Name()}"),
            .. (await client.CoreV1.ListNamespacedSecretAsync(ns)).Items.Select(o => $"secret/{o.Name()}"),
            .. (await client.CoreV1.ListNamespacedConfigMapAsync(ns)).Items.Select(o => $"configmap/{o.Name()}"),
            .. (await client.CoreV1.ListNamespacedServiceAccountAsync(ns)).Items.Select(o => $"serviceaccount/{o.Name()}"),
            .. (await client.PolicyV1.ListNamespacedPodDisruptionBudgetAsync(ns)).Items.Select(o => $"poddisruptionbudget/{o.Name()}"),
            .. (await client.NetworkingV1.ListNamespacedNetworkPolicyAsync(ns)).Items.Select(o => $"networkpolicy/{o.Name()}"),
        ];
        return all.FindAll(o => o.Contains($"/{database.Name}-") || o.EndsWith($"/{database.Name}", StringComparison.Ordinal));
    }

    private async Task<string> ListRemainsAsync(Database database) => $"There are: {string.Join(", ", await RemainsAsync(database))}";

    private Task NothingRemainsAsync(Database database) =>
        ClusterWait.UntilAsync($"everything of {database.Name} to be gone", async () => (await RemainsAsync(database)).Count == 0, () => ListRemainsAsync(database));

    [Fact]
    public async Task A_mistyped_field_is_refused_by_name()
    {
        Assert.Contains("unknown field \"spec.storage.sise\"", await ApplyAsync(Minimal("bad", "copies: 1\n    sise: 1Gi")));
        Assert.Empty(await RemainsAsync(new Database(Target, installed.Namespace, "bad")));
    }

    [Theory]
    [InlineData("noclass", "copies: 1\n    size: 1Gi\n    storageClassName: nowhere", "", "nowhere")]
    [InlineData("noimage", "copies: 1\n    size: 1Gi", "  images: {storage: \"nowhere.invalid/redoubt:0\"}", "nowhere.invalid/redoubt:0")]
    [InlineData("nozone", "copies: 1\n    size: 1Gi\n    zones: [mars]", "", "mars")]
    public async Task What_only_the_operator_can_see_shows_as_condition_and_event(string name, string storage, string more, string culprit)
    {
        var database = new Database(Target, installed.Namespace, name);
        using var steady = await Target.KeepOperatorAsync();
        Assert.Contains("created", await ApplyAsync(Minimal(name, storage, more)));
        await database.UntilAsync(
            "the condition Degraded",
            async () => await database.ConditionAsync("Degraded") is { Status: "True" } c && (c.Message?.Contains(culprit) == true || name == "nozone"));
        var condition = await database.ConditionAsync("Degraded");
        await database.IsDescribedAsync($"Warning +{condition.Reason}");
        steady.Dispose();
        await Target.KubectlAsync(null, "-n", database.Namespace, "delete", "dbc", name, "--wait=false");
        await NothingRemainsAsync(database);
    }
}
