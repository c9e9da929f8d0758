namespace Redoubt.Cluster.Tests;

/// <summary>Stock PostgreSQL logs less than some new files hold, and saves the rest at a checkpoint. Storage has all of it.</summary>
public sealed class NewFileTests
{
    /// <summary>Each gives the sequence of a used table a new file.</summary>
    private static readonly (string Table, string Kind, string Change)[] Rewrites =
    [
        ("started", "", "ALTER SEQUENCE started_id_seq START 1"),
        ("logged", "UNLOGGED", "ALTER TABLE logged SET LOGGED"),
        ("nested", "", "DO $$BEGIN BEGIN ALTER SEQUENCE nested_id_seq START 1; EXCEPTION WHEN OTHERS THEN RAISE; END; END$$"),
        ("used_at_once", "", "BEGIN; ALTER SEQUENCE used_at_once_id_seq START 1; INSERT INTO used_at_once DEFAULT VALUES; COMMIT"),
        ("prepared", "", "BEGIN; ALTER SEQUENCE prepared_id_seq START 1; PREPARE TRANSACTION 'p'"),
    ];

    [Fact, Quick]
    public Task A_sequence_with_a_new_file_repeats_no_value_on_an_empty_disk() => SequencesGoOnAsync(17);

    [Fact]
    public Task A_sequence_with_a_new_file_repeats_no_value_on_18() => SequencesGoOnAsync(18);

    [Theory]
    [InlineData(17, "")]
    [InlineData(17, "TABLESPACE other STRATEGY 'WAL_LOG'")]
    [InlineData(18, "")]
    [InlineData(18, "STRATEGY file_copy")]
    public async Task A_copied_database_has_its_maps_and_sequences_on_an_empty_disk(int postgres, string options)
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, postgres: postgres, parameters: new Dictionary<string, string> { ["allow_in_place_tablespaces"] = "on" });
        foreach (string tablespace in (string[])["own", "other", "indexes"])
        {
            await cluster.ExecuteAsync($"CREATE TABLESPACE {tablespace} LOCATION ''");
        }

        await cluster.ExecuteAsync("CREATE DATABASE a TABLESPACE own");
        await cluster.ExecuteAsync(
            """
            CREATE EXTENSION pg_visibility;
            CREATE TABLE t (id serial PRIMARY KEY, pad text) WITH (fillfactor = 10, autovacuum_enabled = off);
            INSERT INTO t (pad) SELECT repeat('x', 700) FROM generate_series(1, 100);
            CREATE INDEX near ON t USING brin (id) WITH (pages_per_range = 1);
            CREATE INDEX far ON t USING brin (id) WITH (pages_per_range = 1) TABLESPACE indexes;
            """,
            "a");
        await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
        await cluster.ExecuteAsync("VACUUM FREEZE t", "a");
        await cluster.ExecuteAsync($"CREATE DATABASE b TEMPLATE a {options}");
        const string Maps = "SELECT format('%s frozen, %s unsummarized', all_frozen, "
            + "brin_summarize_new_values('near') + brin_summarize_new_values('far')) FROM pg_visibility_map_summary('t')";
        await cluster.ExecuteAsync("SELECT nextval('t_id_seq') FROM generate_series(101, 105); CREATE TABLE durable ()", "b");

        await WipeAsync(cluster);

        Assert.Equal("100 frozen, 0 unsummarized", await cluster.QueryAsync<string>(Maps, "b"));
        Assert.InRange(await cluster.QueryAsync<long>("SELECT nextval('t_id_seq')", "b"), 106, 106 + 32);
    }

    [Theory]
    [InlineData("SELECT")]
    [InlineData("REINDEX TABLE CONCURRENTLY t")]
    [InlineData("CREATE INDEX CONCURRENTLY later ON t USING bloom (i)")]
    public async Task An_unlogged_index_that_uses_generic_WAL_has_its_init_fork_on_an_empty_disk(string then)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        await cluster.ExecuteAsync("CREATE EXTENSION bloom; CREATE UNLOGGED TABLE t (i int); CREATE INDEX signatures ON t USING bloom (i)");
        await cluster.ExecuteAsync(then);
        await cluster.ExecuteAsync("CREATE TABLE durable ()");
        const string File = "SELECT string_agg(pg_relation_filepath(indexrelid) || ' ' || pg_relation_size(indexrelid, 'init'), ' ' "
            + "ORDER BY indexrelid) FROM pg_index WHERE indrelid = 't'::regclass";
        string before = await cluster.QueryAsync<string>(File);

        await WipeAsync(cluster);

        await cluster.ExecuteAsync("INSERT INTO t VALUES (1)");
        Assert.Equal(before, await cluster.QueryAsync<string>(File));
    }

    private static async Task SequencesGoOnAsync(int postgres)
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, postgres: postgres, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "1" });
        foreach (var (table, kind, change) in Rewrites)
        {
            await cluster.ExecuteAsync($"CREATE {kind} TABLE {table} (id serial PRIMARY KEY, v int); {Insert(table)}");
            await cluster.ExecuteAsync(change);
        }

        await cluster.ExecuteAsync("COMMIT PREPARED 'p'");
        string everywhere = string.Join(';', Rewrites.Select(rewrite => Insert(rewrite.Table)));
        await cluster.ExecuteAsync(everywhere);
        await cluster.ExecuteAsync("CHECKPOINT");

        await WipeAsync(cluster);

        foreach (var (table, _, _) in Rewrites)
        {
            Assert.InRange(await cluster.QueryAsync<long>($"SELECT nextval('{table}_id_seq') - max(id) FROM {table}"), 1, 33);
        }

        static string Insert(string table) => $"INSERT INTO {table} (v) SELECT generate_series(1, 5)";
    }

    private static async Task WipeAsync(TestCluster cluster)
    {
        await cluster.DrillAsync("wipe", "compute");
        await cluster.WaitForAsync("the primary", status => status.Processes[0].State == "ready");
    }
}
