using System.Text.Json.Nodes;
using Redoubt.Wal;

namespace Redoubt.EndToEnd.Archiving;

/// <summary><c>spec.objectStore.verify</c> with real pods and a real S3 server. It waits up to a minute for the schedule.</summary>
public sealed class TestRestoreSoak(InstalledFixture installed)
{
    private static readonly TimeSpan RestorePatience = TimeSpan.FromMinutes(5);

    [Fact]
    [Soak]
    public async Task A_scheduled_test_restore_reaches_the_last_commit_and_leaves_nothing_behind()
    {
        var target = installed.Target;
        await using var store = await target.StartS3Async();
        var shop = new Database(target, $"{installed.Namespace}-verify", "shop");
        await target.MakeNamespaceAsync(shop.Namespace);
        try
        {
            await shop.ApplyAsync($$"""
                apiVersion: v1
                kind: Secret
                metadata: {name: backups}
                stringData: {AWS_ACCESS_KEY_ID: {{S3Server.Key}}, AWS_SECRET_ACCESS_KEY: {{S3Server.Key}}}
                ---
                apiVersion: v1
                kind: Secret
                metadata: {name: backups-key}
                stringData: {key: "{{new string('5', 64)}}"}
                """);
            await shop.ApplyAsync(BackupTests.Example("scheduled-snapshots.yaml", store));
            await shop.IsWholeAsync();
            await shop.SqlAsync("create table orders as select i, md5(i::text) from generate_series(1, 20000) i");
            var committed = Lsn.Parse((string)(await shop.SqlAsync("select pg_current_wal_flush_lsn()::text"))!);
            await shop.UntilAsync(
                "the archive to have the last commit",
                async () => Lsn.TryParse((string?)(await StatusAsync("archive"))?["lsn"], out var archived) && archived >= committed);

            await shop.PatchAsync("""{"objectStore":{"verify":"* * * * *"}}""");
            await shop.UntilAsync("the test restore to begin", async () => (string?)(await StatusAsync("verify"))?["phase"] == "Running");
            await shop.PatchAsync("""{"objectStore":{"verify":"@yearly"}}""");
            JsonNode? last = null;
            await shop.UntilAsync("its result", async () => (last = (await StatusAsync("verify"))?["last"]) is not null, RestorePatience);
            Assert.True((string?)last!["result"] == "Succeeded", last.ToJsonString());
            Assert.True(Lsn.Parse((string)last["lsn"]!) >= committed, $"{last.ToJsonString()} ends before {committed}");
            TestContext.Current.TestOutputHelper?.WriteLine((string)last["message"]!);

            string left = "";
            await ClusterWait.UntilAsync(
                "the scratch cluster to be gone",
                async () => !(left = await target.KubectlAsync(null, "-n", shop.Namespace, "get", "dbc,all,pvc,secret,cm,sa", "-o", "name"))
                    .Contains("shop-verify", StringComparison.Ordinal),
                () => Task.FromResult(left));
            Assert.Contains("/shop\n", left, StringComparison.Ordinal);
            Assert.Equal(20000L, await shop.SqlAsync("select count(*) from orders"));
        }
        finally
        {
            await target.KubectlAsync(null, "delete", "namespace", shop.Namespace, "--wait=false");
        }

        async Task<JsonNode?> StatusAsync(string field) => (await shop.ReadAsync())["status"]?[field];
    }
}
