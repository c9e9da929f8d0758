namespace Redoubt.Cluster.Tests;

/// <summary>The state that docs/internals/checkpoints.md calls harmless: only a checkpoint saves it, and no query tells.</summary>
public sealed class DerivedStateTests
{
    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Hints_empty_pages_and_transient_files_are_not_missed_on_an_empty_disk(int postgres)
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, postgres: postgres, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "1" });
        await cluster.ExecuteAsync(
            """
            CREATE EXTENSION amcheck;
            CREATE TABLE t (i int, p point) WITH (autovacuum_enabled = off);
            CREATE INDEX btree ON t (i);
            CREATE INDEX ON t USING hash (i);
            CREATE INDEX ON t USING gist (p);
            CREATE INDEX ON t USING spgist (p);
            """);
        await using (var session = await cluster.ConnectAsync())
        await using (var copy = await session.BeginTextImportAsync("COPY t FROM STDIN"))
        {
            // COPY extends the table by many pages at a time.
            await copy.WriteAsync(string.Concat(Enumerable.Range(1, 20_000).Select(i => $"{i}\t({i},0)\n")));
        }

        await cluster.ExecuteAsync("DELETE FROM t WHERE i % 2 = 0; NOTIFY anybody");
        await cluster.ExecuteAsync("BEGIN; DELETE FROM t; ROLLBACK");
        await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);

        // These scans set hint bits, and kill index entries.
        const string Counts = """
            SET enable_seqscan = off; SET enable_bitmapscan = off;
            SELECT (SELECT count(p) FROM t WHERE i > 0) || ' ' || (SELECT count(i) FROM t WHERE p <@ box '(0,-1),(100,1)')
                || ' ' || (SELECT count(p) FROM t WHERE i IN (1, 2))
            """;
        Assert.Equal("10000 50 1", await cluster.QueryAsync<string>(Counts));
        await cluster.ExecuteAsync(
            """
            BEGIN ISOLATION LEVEL SERIALIZABLE;
            SAVEPOINT undone; INSERT INTO t VALUES (2, '(2,0)'); ROLLBACK TO undone;
            SAVEPOINT kept; INSERT INTO t VALUES (4, '(4,0)'); RELEASE kept;
            PREPARE TRANSACTION 'p'
            """);
        await cluster.ExecuteAsync("CHECKPOINT");

        await cluster.DrillAsync("wipe", "compute");
        await cluster.WaitForAsync("the primary", status => status.Processes[0].State == "ready");

        Assert.Equal("10000 50 1", await cluster.QueryAsync<string>(Counts));
        await cluster.ExecuteAsync("COMMIT PREPARED 'p'");
        await cluster.ExecuteAsync("INSERT INTO t SELECT i, point(i, 0) FROM generate_series(20001, 25000) i; NOTIFY anybody");
        await cluster.ExecuteAsync("VACUUM t");
        Assert.Equal("15001 51 1", await cluster.QueryAsync<string>(Counts));
        await cluster.ExecuteAsync("SELECT bt_index_check('btree', heapallindexed => true)");
        Assert.Equal(0, await cluster.QueryAsync<long>("SELECT count(*) FROM verify_heapam('t')"));
    }
}
