using Redoubt.EndToEnd.Pools;

namespace Redoubt.EndToEnd.Adoption;

/// <summary>Follows <c>docs/operating/deleted.md</c> and the advice in the status, command by command.</summary>
public sealed class DeletionRunbookTests(InstalledFixture installed)
{
    [Fact]
    public async Task A_deleted_cluster_and_a_lost_namespace_come_back_on_dedicated_storage()
    {
        await using var s3 = await installed.Target.StartS3Async();
        string ns = $"{installed.Namespace}-deleted";
        await installed.Target.MakeNamespaceAsync(ns);
        using var runbook = new DeletionRunbook(installed.Target, ns, s3, "storage: {copies: 1, size: 1Gi}");
        await runbook.RestoreUnderTheOldNameAsync();
        await runbook.LoseTheNamespaceAsync();

        // The volume of the last restore is the one that is found, and an empty start leaves it in the archive.
        string last = (string)(await runbook.Notes.ReadAsync())["status"]!["volumeId"]!;
        await runbook.ArchivedAsync();
        await runbook.Notes.DeleteNamespaceAsync();
        await runbook.Notes.NamespaceIsGoneAsync();
        await runbook.FollowAsync("I deleted the namespace", lines: 3);
        Assert.Contains($"holds volume {last}", (await runbook.Notes.ConditionAsync("Ready")).Message);
        await runbook.FollowAsync("Start with an empty database instead");
        Assert.Equal(true, await runbook.Notes.SqlAsync("select to_regclass('t') is null"));
        await runbook.Notes.DeleteNamespaceAsync();
    }

    /// <summary>The same in a pool, side by side with it.</summary>
    public sealed class InPool(InstalledFixture installed)
    {
        [Fact]
        public Task A_deleted_cluster_and_a_lost_namespace_come_back_in_a_pool() => RunAsync("lost", copies: 1, async (_, runbook) =>
        {
            await runbook.RestoreUnderTheOldNameAsync();
            await runbook.LoseTheNamespaceAsync();
        });

        [Fact]
        public Task A_pool_comes_back_with_all_commits_after_its_namespace_was_deleted() => RunAsync("gone", 3, async (pool, runbook) =>
        {
            var notes = runbook.Notes;
            await runbook.CreateAsync();
            await pool.KubectlAsync("delete", "dbpool", "shared", "--wait=false");
            await pool.UntilAsync("the pool to stay", async () => await pool.StatusAsync("phase") == "Deleting");
            await runbook.FollowAsync("I deleted the pool", pool);
            await notes.SqlAsync("insert into t values (101)");

            await new Database(installed.Target, pool.Namespace, "").DeleteNamespaceAsync();
            await pool.UntilAsync(
                "the pool to name the way back",
                async () => (await pool.StatusAsync("message"))?.StartsWith("The pool is down", StringComparison.Ordinal) == true);
            Assert.EndsWith("/3", await pool.StatusAsync("nodesReady"));
            await runbook.FollowAsync("I deleted the pool's namespace", pool);
            await notes.IsWholeAsync(Pool.Patience);
            await notes.SqlAsync("insert into t values (102)");
            Assert.Equal(102L, await notes.SqlAsync("select count(*) from t"));

            // Claims that are removed by force leave their copies in the pool.
            await notes.DeleteAsync("databaseclusters", notes.Name);
            await pool.KubectlAsync("delete", "dbpool", "shared", "--wait=false");
            await runbook.FollowAsync("I deleted the pool", pool, lines: 1);
            await runbook.RunAsync("kubectl -n $NS delete poolclaim --all");
            await runbook.FollowAsync("I deleted the pool", pool, skip: 1);
            await runbook.FollowAsync("I deleted the cluster", lines: 1);
            await runbook.TakeAdviceAsync("EarlierDataExists", "and run: (kubectl [^.]*\\.dev/[^.]*)");
            await notes.IsWholeAsync(Pool.Patience);
            Assert.Equal(102L, await notes.SqlAsync("select count(*) from t"));
        });

        private Task RunAsync(string name, int copies, Func<Pool, DeletionRunbook, Task> test)
        {
            string ns = $"{installed.Namespace}-{name}";
            return Pool.WithAsync(installed.Target, ns, async pool =>
            {
                await using var s3 = await installed.Target.StartS3Async();
                await pool.PatchAsync($$"""{"endpoints": ["{{s3.Endpoint}}"]}""");
                using var runbook = new DeletionRunbook(installed.Target, ns, s3, pool.Storage(copies));
                var stored = await new Database(installed.Target, pool.Namespace, "").ReadAsync("storagepools", "shared");
                runbook.Write("pool.yaml", $$"""
                    apiVersion: redoubt.dev/v1alpha1
                    kind: StoragePool
                    metadata: {name: shared}
                    spec: {{stored["spec"]!.ToJsonString()}}
                    """);
                await test(pool, runbook);
            });
        }
    }
}
