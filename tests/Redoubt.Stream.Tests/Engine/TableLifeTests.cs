using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tests.Engine;

[Full]
[Collection(nameof(EngineCluster))]
public sealed class TableLifeTests(EngineCluster cluster)
{
    [Fact]
    [Soak]
    public async Task A_stream_of_all_tables_follows_a_database_from_empty_to_dropped_whatever_its_settings()
    {
        await using var stream = await cluster.StreamAsync("life");
        await stream.Cluster.ExecuteAsync("CREATE DATABASE life");
        await stream.Cluster.ExecuteAsync("""
            ALTER DATABASE life SET default_transaction_read_only = on; ALTER DATABASE life SET synchronous_commit = off;
            ALTER DATABASE life SET DateStyle = 'German'; ALTER DATABASE life SET default_transaction_isolation = serializable
            """);
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine);
            await stream.ExecuteAsync(TestStream.Table("again", 2) + TestStream.Table("gone", 1) + TestStream.Table("before", 2) + """
                CREATE TABLE child (PRIMARY KEY (id)) INHERITS (before); INSERT INTO child VALUES (7);
                CREATE TABLE parted (id int PRIMARY KEY, v int DEFAULT 0, day date DEFAULT '1970-02-01') PARTITION BY RANGE (id);
                CREATE TABLE part PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1);
                CREATE UNLOGGED TABLE scratch (n int); CREATE TEMPORARY TABLE own (n int); CREATE VIEW seen AS SELECT 1
                """);
            await stream.CatchUpAsync(engine, "again", "gone", "before", "child", "part");
            Assert.Equal(["public.scratch"], engine.Report.Tables!.Where(table => table.State == "Excluded").Select(table => table.Name));
        }

        // The stream is behind: the decoder's catalog no longer has these tables when their changes come.
        await stream.ExecuteAsync("INSERT INTO gone VALUES (2); UPDATE again SET v = v + 1; UPDATE before SET v = v + 1");
        await stream.ExecuteAsync("DROP TABLE gone, again; ALTER TABLE before RENAME TO after;" + TestStream.Table("again", 3));
        await stream.ExecuteAsync(
            "TRUNCATE parted; INSERT INTO parted VALUES (2); ALTER TABLE parted ALTER v TYPE int8; UPDATE parted SET v = 1");
        await using var later = stream.Start();
        await stream.CatchUpAsync(later, "again", "after", "child", "part");
        await stream.CompareAsync("again");
        Assert.Equal(["1:1 2:1", "7:1", "2:1"], "after child part".Split(' ').Select(stream.Fold));
        Assert.Equal(["cc", "ccuuccctrrr", "ccuu", "rr", "ctcutr"], "gone again before after part".Split(' ').Select(stream.Operations));
        Assert.Equal(
            4, stream.Kafka.Committed("t.public.part").Count(record => record.Value!.Contains("\"day\":31", StringComparison.Ordinal)));

        await stream.ExecuteAsync("ALTER TABLE child DROP CONSTRAINT child_pkey, ADD PRIMARY KEY (id, v); INSERT INTO child VALUES (8)");
        await later.UntilAsync("a snapshot with the new key", _ => stream.Operations("child") == "cuctrr");

        await stream.Cluster.ExecuteAsync("DROP DATABASE life");
        Assert.Contains("'life'", await later.StoppedAsync(StreamReasons.DatabaseMissing), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_partitioned_table_that_takes_the_name_of_a_published_one_empties_its_topic()
    {
        await using var stream = await cluster.StreamAsync("postgres", "split");
        await stream.ExecuteAsync(TestStream.Table("split", 2));
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "split");

        await stream.ExecuteAsync("""
            ALTER TABLE split RENAME TO split_old; CREATE TABLE split (LIKE split_old INCLUDING ALL) PARTITION BY RANGE (id);
            ALTER TABLE split ATTACH PARTITION split_old DEFAULT; DELETE FROM split WHERE id = 1
            """);
        await stream.CatchUpAsync(engine, "split", "split_old");
        await stream.ExecuteAsync("INSERT INTO split VALUES (3); TRUNCATE split; INSERT INTO split VALUES (4)");
        await stream.CatchUpAsync(engine, "split", "split_old");
        await stream.CompareAsync("split_old");
        Assert.Equal(("rrt", "dtrctc"), (stream.Operations("split"), stream.Operations("split_old")));
    }

    [Fact]
    public async Task A_key_gets_a_new_snapshot_when_its_rows_are_rewritten_even_if_no_change_follows()
    {
        await using var stream = await cluster.StreamAsync("postgres", "retyped");
        await stream.ExecuteAsync("CREATE TABLE retyped (id varchar(1) PRIMARY KEY); INSERT INTO retyped VALUES ('1')");
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "retyped");

        await stream.ExecuteAsync("ALTER TABLE retyped ALTER id TYPE text; INSERT INTO retyped VALUES ('02')");
        await stream.CatchUpAsync(engine, "retyped");
        await stream.ExecuteAsync("ALTER TABLE retyped ALTER id TYPE int USING id::int");

        await engine.UntilAsync("a snapshot with the new keys", _ => stream.Operations("retyped") == "rctrr");
        await stream.CompareAsync("retyped");
    }

    [Fact]
    public async Task A_table_without_a_replica_identity_is_held_until_it_has_one_and_misses_no_change()
    {
        await using var stream = await cluster.StreamAsync("postgres", "keyless", "bystander");
        await stream.ExecuteAsync(
            TestStream.Table("keyless", 2) + TestStream.Table("bystander", 1) + "ALTER TABLE keyless REPLICA IDENTITY NOTHING");
        await using var engine = stream.Start();
        Assert.Contains("'public.keyless'", await engine.StoppedAsync(StreamReasons.NoReplicaIdentity), StringComparison.Ordinal);
        Assert.Equal(0, await stream.Cluster.QueryAsync<long>("SELECT count(*) FROM pg_publication"));
        await stream.ExecuteAsync("ALTER TABLE keyless REPLICA IDENTITY DEFAULT");
        await stream.CatchUpAsync(engine, "keyless", "bystander");

        await stream.ExecuteAsync("INSERT INTO keyless VALUES (3); ALTER TABLE keyless REPLICA IDENTITY NOTHING");
        await engine.HeldAsync(StreamReasons.NoReplicaIdentity);
        Assert.Equal(1, (await engine.MetricsAsync())["redoubt_stream_held_tables"]);
        await stream.ExecuteAsync("UPDATE keyless SET v = v + 1; UPDATE bystander SET v = v + 1");
        await stream.CatchUpAsync(engine, "bystander");
        Assert.Equal(("rrcuuu", "ru"), (stream.Operations("keyless"), stream.Operations("bystander")));

        // A transaction that is open when the table is repaired must end before its snapshot.
        await using var session = await stream.ConnectAsync();
        await stream.ExecuteAsync("BEGIN; SELECT pg_current_xact_id()", session);
        await stream.ExecuteAsync("ALTER TABLE keyless REPLICA IDENTITY DEFAULT");
        await stream.ExecuteAsync("INSERT INTO keyless VALUES (4)", session);
        await engine.UntilAsync(
            "the wait", report => report.Message!.Contains($"of process {session.ProcessID}", StringComparison.Ordinal));
        await stream.ExecuteAsync("UPDATE bystander SET v = v + 1");
        await engine.UntilAsync("the other table to go on", _ => stream.Operations("bystander") == "ruu");
        await stream.ExecuteAsync("COMMIT", session);
        await stream.VerifyAsync(engine, "keyless", "bystander");
        Assert.Equal("rrcuuuctrrrr", stream.Operations("keyless"));
    }
}
