namespace Redoubt.Compute.Tests.Extensions;

/// <summary>pgvector of the default PostgreSQL. An index build logs whole pages at its end, and later changes are generic WAL.</summary>
[Full]
public sealed class PgvectorTests
{
    /// <summary>The graph outgrows <c>maintenance_work_mem</c>, so the build also changes pages that it has not logged yet.</summary>
    private const string Build = """
        CREATE EXTENSION vector;
        CREATE FUNCTION point_of(n int) RETURNS vector IMMUTABLE
          RETURN (SELECT array_agg(hashint4(n * 16 + d) / 1e9 ORDER BY d) FROM generate_series(1, 16) d)::real[]::vector;
        CREATE TABLE items WITH (autovacuum_enabled = off) AS
          SELECT n, point_of(n)::vector(16) AS a, point_of(n)::vector(16) AS b FROM generate_series(1, 2000) n;
        SET maintenance_work_mem = '1MB';
        CREATE INDEX graph ON items USING hnsw (a vector_l2_ops);
        CREATE INDEX lists ON items USING ivfflat (b vector_l2_ops) WITH (lists = 4);
        CREATE UNLOGGED TABLE scratch (a vector(16));
        CREATE INDEX ON scratch USING hnsw (a vector_l2_ops);
        CREATE INDEX ON scratch USING ivfflat (a vector_l2_ops) WITH (lists = 1);
        DELETE FROM items WHERE n % 20 = 0
        """;

    private const string Search = """
        SELECT string_agg(
          ARRAY(SELECT n FROM items ORDER BY a <-> point_of(q) LIMIT 10)::text
          || ARRAY(SELECT n FROM items ORDER BY b <-> point_of(q) LIMIT 10)::text, ' ' ORDER BY q)
        FROM generate_series(1, 2200, 50) q
        """;

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Vectors_and_their_indexes_survive_the_loss_of_the_computes_cache(int major)
    {
        var parameters = new Dictionary<string, string> { ["enable_seqscan"] = "off", ["jit"] = "off" };
        await using var cluster = await TestCluster.StartAsync(copies: 1, postgres: major, parameters: parameters);
        await cluster.ExecuteAsync(Build);
        await cluster.ExecuteAsync("VACUUM items");
        await cluster.ExecuteAsync("INSERT INTO items SELECT n, point_of(n), point_of(n) FROM generate_series(2001, 2200) n");
        string found = await cluster.QueryAsync<string>(Search);
        Assert.Contains("{2151,", found, StringComparison.Ordinal);

        // Storage's redo has produced the pages that PostgreSQL has.
        await cluster.VerifyAsync();

        await cluster.DrillAsync("wipe", "compute");
        Assert.Equal(found, await cluster.QueryAsync<string>(Search));
        Assert.Equal(2100L, await cluster.QueryAsync<long>("SELECT count(*) FROM items WHERE a = point_of(n)"));
        foreach (var (column, index) in (ValueTuple<string, string>[])[("a", "graph"), ("b", "lists")])
        {
            string plan = await cluster.QueryAsync<string>($"EXPLAIN SELECT n FROM items ORDER BY {column} <-> point_of(1)");
            Assert.StartsWith($"Index Scan using {index}", plan, StringComparison.Ordinal);
        }

        await cluster.ExecuteAsync("INSERT INTO scratch VALUES (point_of(0)); INSERT INTO items VALUES (0, point_of(0), point_of(0))");
        Assert.Equal(0, await cluster.QueryAsync<int>("SELECT n FROM items ORDER BY a <-> point_of(0) LIMIT 1"));
    }
}
