using k8s.Models;

namespace Redoubt.EndToEnd.Extensions;

/// <summary>
/// pgvector in the default image, and <c>spec.postgres.extensions</c> on the test cluster, which has no image volumes: Kubernetes 1.34 has
/// their feature gate off, and Debian 12's containerd is 1.6.
/// </summary>
public sealed class ExtensionTests(InstalledFixture installed)
{
    private const string Manifest = """
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata: {name: embeddings}
        spec:
          postgres: {version: 18}
          database: {extensions: [vector]}
          compute:
            resources:
              requests: {cpu: 50m, memory: 128Mi}
          storage: {copies: 1, size: 1Gi}
          deletionPolicy: Delete
        """;

    private const string Nearest = "set enable_seqscan = off; select n from items order by v <-> '[7.2,0]' limit 1";

    [Fact]
    public async Task The_default_image_has_pgvector_and_an_image_that_cannot_be_mounted_leaves_the_primary_alone()
    {
        var target = installed.Target;
        var database = new Database(target, installed.Namespace, "embeddings");
        await database.ApplyAsync(Manifest);
        await database.IsWholeAsync();
        await database.SqlAsync(
            "create table items as select n, array[n, 0]::vector(2) v from generate_series(1, 100) n; "
            + "create index on items using hnsw (v vector_l2_ops)");
        var primary = (await database.PodsAsync("compute")).Single();

        // Storage's image is on every node. On a Kubernetes with image volumes, it is refused for its layout.
        string image = (await database.PodsAsync("storage"))[0].Spec.Containers[0].Image;
        await database.PatchAsync($$"""
            {"postgres": {
              "parameters": {"shared_preload_libraries": "pg_cron"},
              "extensions": [{"name": "pg_cron", "image": {"reference": "{{image}}"} }] } }
            """);
        string cause = target.IsTestCluster ? "is not mounted at /extensions/pg_cron" : "spec.postgres.extensions cannot be used";
        await database.UntilAsync(
            "the extension to be refused",
            async () => await database.ConditionAsync("Stalled") is { Reason: "ExtensionUnavailable", Message: { } message }
                && message.Contains(cause, StringComparison.Ordinal));
        Assert.Equal(7, await database.SqlAsync(Nearest));

        await database.PatchAsync("""{"postgres": {"parameters": null, "extensions": null}}""");
        await database.UntilAsync("the check's pod to go", async () => (await database.PodsAsync("extensions")).Count == 0);
        await database.IsWholeAsync();
        Assert.Equal(primary.Uid(), (await database.PodsAsync("compute")).Single().Uid());
        await target.KubectlAsync(null, "-n", database.Namespace, "delete", "dbc", database.Name, "--wait=false");
    }
}
