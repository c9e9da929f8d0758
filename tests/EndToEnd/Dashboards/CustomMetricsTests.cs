using k8s.Models;

namespace Redoubt.EndToEnd.Dashboards;

/// <summary>Files of custom queries reach a real pod through the kubelet.</summary>
public sealed class CustomMetricsTests(InstalledFixture installed)
{
    private const string Failing = "CustomMetricsFailing";

    private Target Target => installed.Target;

    [Fact]
    public async Task A_cluster_starts_without_its_files_and_follows_them_without_a_restart()
    {
        var local = Target.Local;
        var shop = new Database(Target, $"{installed.Namespace}-queries", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec:
              storage: {copies: 1, size: 1Gi}
              deletionPolicy: Delete
              monitoring: {customQueriesConfigMap: [{name: team, key: q.yaml}], customQueriesSecret: [{name: team, key: q.yaml}]}
            """);
        await shop.IsWholeAsync();
        var pod = Assert.Single(await shop.PodsAsync("compute"));
        await shop.UntilAsync("the missing files in the status", async () =>
            (await shop.ConditionAsync(Failing)).Message?.Contains("Secret/team/q.yaml: it does not", StringComparison.Ordinal) == true);

        foreach (string value in new[] { "1", "2" })
        {
            await shop.ApplyAsync(FileOf("ConfigMap", "data", "plain", value));
            await shop.ApplyAsync(FileOf("Secret", "stringData", "hidden", value));
            await shop.UntilAsync($"the value {value}", async () =>
                (await local.GetAsync(pod, "/metrics")).Split('\n').Count(line => line.StartsWith("cnpg_", StringComparison.Ordinal)
                    && line.EndsWith($"_n {value}", StringComparison.Ordinal)) == 2);
        }

        await shop.UntilAsync("the condition to go", async () => (await shop.ConditionAsync(Failing)).Status is null);
        Assert.Equal(pod.Uid(), Assert.Single(await shop.PodsAsync("compute")).Uid());
        await shop.DeleteNamespaceAsync();
    }

    private static string FileOf(string kind, string field, string query, string value) => $$"""
        apiVersion: v1
        kind: {{kind}}
        metadata: {name: team}
        {{field}}:
          q.yaml: |
            {{query}}:
              query: SELECT {{value}} AS n
              metrics: [n: {usage: GAUGE}]
        """;
}
