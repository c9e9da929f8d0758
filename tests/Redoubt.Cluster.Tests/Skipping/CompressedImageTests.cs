using Redoubt.Control.Postgres;

namespace Redoubt.Cluster.Tests.Skipping;

/// <summary>Page images that <c>wal_compression</c> has compressed are restored by storage and by a replica.</summary>
public sealed class CompressedImageTests
{
    [Full]
    [Fact]
    public async Task An_index_built_with_each_method_is_right_on_a_replica_and_on_a_wiped_compute()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        string[] built = await cluster.QueryAsync<string[]>("SELECT enumvals FROM pg_settings WHERE name = 'wal_compression'");
        string usual = built.Contains(WalCompression.Default) ? WalCompression.Default : "off";
        Assert.Equal(usual, await cluster.QueryAsync<string>("SHOW wal_compression"));
        await cluster.ExecuteAsync($"""
            {ReplicaProbe.Extensions} CREATE EXTENSION pg_walinspect;
            CREATE TABLE t (id int, pad text) WITH (autovacuum_enabled = off);
            INSERT INTO t SELECT i, repeat('x', i % 50) FROM generate_series(1, 5000) i
            """);
        var replica = await ReplicaProbe.AddAsync(cluster, "replica-0");

        string[] methods = [.. built.Except(["on", "off"])];
        foreach (string method in methods)
        {
            await cluster.SetParametersAsync(new Dictionary<string, string> { ["wal_compression"] = method });
            await TestCluster.UntilAsync(async () => await cluster.QueryAsync<string>("SHOW wal_compression") == method, "the reload");
            string from = await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text");
            await cluster.ExecuteAsync($"CREATE INDEX by_{method} ON t (pad, id)");
            Assert.InRange(await cluster.QueryAsync<long>($"""
                SELECT count(*) FROM pg_get_wal_block_info('{from}', 'FFFFFFFF/FFFFFFFF')
                WHERE 'COMPRESS_{method}' ILIKE ANY (block_fpi_info)
                """), 10, 1000);
        }

        // These records change the pages of the images, and split them.
        await cluster.ExecuteAsync("INSERT INTO t SELECT -id, pad FROM t WHERE id % 3 = 0");
        string[] indexes = [.. methods.Select(method => $"by_{method}")];
        await replica.CatchUpAsync();
        await replica.AssertSamePagesAsync("t", indexes);

        await cluster.Supervisor.Replicas.RemoveAsync(replica.Name);
        await cluster.DrillAsync("wipe", "compute");
        foreach (string index in indexes)
        {
            await cluster.ExecuteAsync($"SELECT bt_index_parent_check('{index}', heapallindexed => true)");
        }

        Assert.Equal(6666, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
        await cluster.VerifyAsync();
    }
}
