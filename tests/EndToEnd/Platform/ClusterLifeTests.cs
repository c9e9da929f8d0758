using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>A small cluster from creation to deletion, with real admission plugins, port-forwards and garbage collection.</summary>
public sealed class ClusterLifeTests(InstalledFixture installed)
{
    private const string Manifest = """
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata: {name: shop}
        spec:
          roles: [{name: reader, login: true}]
          compute: {resources: {requests: {cpu: 50m, memory: 256Mi}}}
          storage: {copies: 1, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi}}}
        """;

    private static readonly (string, string) Snapshot = ("databasesnapshots", "kept");
    private static readonly (string, string) Schedule = ("snapshotschedules", "yearly");

    private Target Target => installed.Target;

    [Fact]
    public async Task A_port_forward_outlives_TLS_clients_and_bench_leaves_nothing_behind_even_when_it_loses_its_pod()
    {
        Assert.SkipWhen(Tool.OnPath("pgbench") is null, "pgbench is not installed: apt-get install postgresql");
        var shop = await NamespaceAsync("clients");
        await shop.ApplyAsync(Manifest);
        await shop.IsWholeAsync();

        string[] forward = ["--kubeconfig", Target.Kubeconfig, "-n", shop.Namespace, "port-forward", "service/shop-rw", ":5432"];
        using var kubectl = Process.Start(
            new ProcessStartInfo(await Tool.KubectlAsync(), forward) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        try
        {
            string port = Regex.Match(await kubectl.StandardOutput.ReadLineAsync() ?? "", ":([0-9]+) ->").Groups[1].Value;
            string uri = Encoding.UTF8.GetString((await Target.Client.ReadNamespacedSecretAsync("shop-app", shop.Namespace)).Data["uri"]);
            uri = Regex.Replace(uri, "@[^/]*/", $"@127.0.0.1:{port}/");
            for (int i = 0; i < 10; i++)
            {
                const string Encrypted = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
                Assert.Equal("t\n", await Tool.RunAsync("psql", [uri, "-wXAtc", Encrypted]));
                string refused = await Tool.RunAsync("psql", [$"{uri}&password=wrong", "-wXc", ""], mayFail: true);
                Assert.Contains("password authentication failed", refused, StringComparison.Ordinal);
            }
        }
        finally
        {
            kubectl.Kill();
        }

        // pgbench counts its clients' logins towards the time, and prints no rate without a transaction.
        Assert.Contains("tps = ", await PluginAsync(shop, "bench", "--time=15", "--rate=10"), StringComparison.Ordinal);
        const string Left = "SELECT count(*) FROM pg_database WHERE datname LIKE 'redoubt_bench%'";
        Assert.Equal("0\n", await PluginAsync(shop, "psql", "-qXAt", "-c", @"\connect", "-c", @"\connect", "-c", Left));

        var bench = PluginAsync(shop, "bench", "--time=600");
        await shop.UntilAsync("the database of bench", async () => await shop.SqlAsync(Left) is 1L);
        await Target.KillAsync(shop.Namespace, (await shop.PodsAsync("compute")).Single().Name());
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => bench);
        Assert.DoesNotContain("left behind", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0L, await shop.SqlAsync(Left));
        await shop.DeleteNamespaceAsync();
    }

    [Fact]
    public async Task The_status_is_true_from_a_LimitRange_through_initdb_to_both_deletion_policies()
    {
        var shop = await NamespaceAsync("life");
        await shop.ApplyAsync("""
            apiVersion: v1
            kind: LimitRange
            metadata: {name: small}
            spec: {limits: [{type: Container, default: {memory: 100Mi}}]}
            """);

        // The admission plugin has a cache of its own.
        var probe = KubernetesYaml.Deserialize<V1Pod>("""
            {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a, securityContext:
              {runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}}]}}
            """);
        await ClusterWait.UntilAsync(
            "the LimitRange to be in force",
            async () => (await Target.Client.CreateNamespacedPodAsync(probe, shop.Namespace, dryRun: "All")).Spec.Containers[0]
                .Resources?.Limits?["memory"].ToString() == "100Mi",
            () => GetAsync(shop, "limitranges", "yaml"));
        await shop.ApplyAsync(Manifest);
        await shop.UntilAsync("the LimitRange to be named", async () => await shop.ConditionAsync("Degraded") is ("True", "LimitRange", _));
        Assert.Contains("default of the namespace's LimitRange", (await shop.ConditionAsync("Degraded")).Message, StringComparison.Ordinal);

        var phases = await PhasesUntilReadyAsync(shop, """
            {"compute": {"resources": {"limits": {"memory": "1Gi"}}}, "storage": {"resources": {"limits": {"memory": "1Gi"}}},
             "deletionPolicy": "Delete"}
            """);
        Assert.Contains("Starting", phases);
        Assert.DoesNotContain("Recovering", phases);

        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseSnapshot
            metadata: {name: kept}
            spec: {cluster: shop}
            ---
            apiVersion: redoubt.dev/v1alpha1
            kind: SnapshotSchedule
            metadata: {name: yearly}
            spec: {cluster: shop, schedule: "@yearly"}
            """);
        await SaysAsync(shop, Snapshot, "phase", "Ready");
        await shop.UntilAsync("all Secrets to have their owner", async () => await OwnedSecretsAsync(shop) == (5, 5));

        // One write after the other: the operator may first hear of the policy when the cluster is being deleted.
        await Target.KubectlAsync(null, "-n", shop.Namespace, "delete", "limitrange", "small");
        await DeleteAsync(shop, "Retain");
        Assert.Equal((0, 5), await OwnedSecretsAsync(shop));
        await SaysAsync(shop, Snapshot, "message", "retained volumes");
        await SaysAsync(shop, Schedule, "message", "There is no DatabaseCluster shop");

        // Secrets that are created with an owner lose it too.
        await Target.Client.DeleteNamespacedSecretAsync("shop-roles", shop.Namespace);
        await shop.ApplyAsync(Manifest + "\n  deletionPolicy: Delete");
        await shop.UntilAsync("the Secrets to be adopted", async () => await OwnedSecretsAsync(shop) == (5, 5));
        await SaysAsync(shop, Snapshot, "phase", "Ready");
        await SaysAsync(shop, Schedule, "message", "Active");
        await shop.PatchAsync("""{"deletionPolicy": "Retain"}""");
        await shop.UntilAsync("all Secrets to lose their owner", async () => await OwnedSecretsAsync(shop) == (0, 5));

        await DeleteAsync(shop, "Delete");
        await SaysAsync(shop, Snapshot, "phase", "Gone");
        await ClusterWait.UntilAsync(
            "the Secrets to be gone", async () => await OwnedSecretsAsync(shop) == (0, 0), () => GetAsync(shop, "secrets", "name"));
        await shop.DeleteNamespaceAsync();
    }

    private async Task<Database> NamespaceAsync(string suffix)
    {
        var shop = new Database(Target, $"{installed.Namespace}-{suffix}", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        return shop;
    }

    private async Task<string> PluginAsync(Database shop, string verb, params string[] passed) => await Tool.RunAsync(
        "env",
        [
            $"KUBECTL={await Tool.KubectlAsync()}", "dotnet", Path.Combine(AppContext.BaseDirectory, "kubectl-redoubt.dll"),
            verb, shop.Name, "--kubeconfig", Target.Kubeconfig, "-n", shop.Namespace, "--", .. passed,
        ]);

    /// <summary>Changes the spec, and returns every phase that the cluster is in until it is ready.</summary>
    private async Task<List<string>> PhasesUntilReadyAsync(Database shop, string spec)
    {
        const string Format = @"jsonpath={.status.phase}{'\n'}";
        string[] watch = ["--kubeconfig", Target.Kubeconfig, "-n", shop.Namespace, "get", "dbc/shop", "--watch", "-o", Format];
        using var kubectl = Process.Start(new ProcessStartInfo(await Tool.KubectlAsync(), watch) { RedirectStandardOutput = true })!;
        try
        {
            List<string> phases = [];
            while (await NextPhaseAsync() is { } phase and not "Ready")
            {
                phases.Add(phase);
                if (phases.Count == 1)
                {
                    await shop.PatchAsync(spec);
                }
            }

            return phases;
        }
        finally
        {
            kubectl.Kill();
        }

        Task<string?> NextPhaseAsync() =>
            Wait.ForAsync("the next status", kubectl.StandardOutput.ReadLineAsync(), ClusterWait.Patience, shop.StoryAsync);
    }

    private async Task DeleteAsync(Database shop, string policy)
    {
        await shop.PatchAsync($$"""{"deletionPolicy": "{{policy}}"}""");
        await shop.DeleteAsync("databaseclusters", shop.Name);
    }

    private async Task<(int Owned, int All)> OwnedSecretsAsync(Database shop)
    {
        var secrets = (await Target.Client.ListNamespacedSecretAsync(shop.Namespace, labelSelector: "redoubt.dev/cluster=shop")).Items;
        return (secrets.Count(s => s.Metadata.OwnerReferences is { Count: > 0 }), secrets.Count);
    }

    private Task SaysAsync(Database shop, (string Plural, string Name) resource, string field, string text) => ClusterWait.UntilAsync(
        $"{resource.Name} to say {text}",
        async () => (string?)(await shop.ReadAsync(resource.Plural, resource.Name))["status"]?[field] is { } said
            && said.Contains(text, StringComparison.Ordinal),
        () => GetAsync(shop, $"{resource.Plural}/{resource.Name}", "yaml"));

    private Task<string> GetAsync(Database shop, string resource, string output) =>
        Target.KubectlAsync(null, "-n", shop.Namespace, "get", resource, "-o", output);
}
