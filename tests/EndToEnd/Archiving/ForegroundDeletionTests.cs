using Redoubt.EndToEnd.Pools;
using Redoubt.Shared;

namespace Redoubt.EndToEnd.Archiving;

/// <summary>A cluster is deleted as Argo CD does it, while its archive lacks every commit.</summary>
public sealed class ForegroundDeletionTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_commit_reaches_the_archive_before_the_volumes_go(bool isPooled)
    {
        await using var store = await Target.StartS3Async();
        string prefix = $"{installed.Namespace}-foreground{(isPooled ? "-pooled" : "")}";
        string archive = $"objectStore: {{url: 's3://{S3Server.Bucket}/{prefix}', endpoint: '{store.Endpoint}', secretName: backups}}";
        const string Dedicated = "storage: {copies: 3, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi}}}";
        if (!isPooled)
        {
            await Target.MakeNamespaceAsync(prefix);
            await DeleteAndRestoreAsync(prefix, Dedicated, archive);
            await new Database(Target, prefix, "").DeleteNamespaceAsync();
            return;
        }

        await Pool.WithAsync(Target, prefix, async pool =>
        {
            await pool.PatchAsync($$"""{"endpoints":["{{store.Endpoint}}"]}""");
            await DeleteAndRestoreAsync(prefix, pool.Storage(), archive);
        });
    }

    private async Task DeleteAndRestoreAsync(string ns, string storage, string archive)
    {
        var clusters = new Pool(Target, ns);
        await SetKeyAsync("wrong");
        var shop = await clusters.AddAsync("shop", $"{storage}, {archive}, deletionPolicy: Delete");
        await Target.KubectlAsync(null, "-n", ns, "annotate", "dbc", "shop", "redoubt.dev/start-over=yes");
        await shop.IsWholeAsync();
        await shop.SqlAsync("create table orders as select i from generate_series(1, 100) i");

        await Target.KubectlAsync(null, "-n", ns, "delete", "dbc", "shop", "--cascade=foreground", "--wait=false");
        await shop.UntilAsync(
            "the garbage collector", async () => (await shop.ReadAsync())["metadata"]!["finalizers"]!.AsArray().Count == 1);
        await SetKeyAsync(S3Server.Key);
        await shop.UntilAsync(
            "the deletion", async () => await Target.KubectlAsync(null, "-n", ns, "get", "dbc,pvc,poolclaims", "-o", "name") == "");

        var back = await clusters.AddAsync("back", $"{storage}, bootstrap: {{restore: {{{archive}}}}}");
        await back.IsWholeAsync();
        Assert.Equal(100L, await back.SqlAsync("select count(*) from orders"));

        Task SetKeyAsync(string key) => Target.KubectlAsync(
            $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: backups}
            stringData: {AWS_ACCESS_KEY_ID: {{key}}, AWS_SECRET_ACCESS_KEY: {{key}} }
            """,
            "-n", ns, "apply", "-f", "-");
    }
}
