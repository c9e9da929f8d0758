using Npgsql;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>The events, folded, equal the tables after migrations. <see cref="LayoutTests"/> has all that the catalog shows.</summary>
[Full]
[Collection(nameof(EngineCluster))]
public sealed class MigrationTests(EngineCluster cluster)
{
    [Fact]
    public async Task A_stream_that_was_away_during_migrations_gives_new_snapshots_to_the_tables_that_need_one_and_to_no_other()
    {
        // Each table's migration, with a bar between transactions, and the operations of its topic.
        (string Table, string Migration, string Operations)[] cases =
        [
            ("widened", "ALTER TABLE @ ADD z int, ALTER note TYPE text | UPDATE @ SET z = 1 WHERE id = 1 | VACUUM FULL plain", "rru"),
            ("plain", "ALTER TYPE plain_mood ADD VALUE 'new' | INSERT INTO @ (id, mood) VALUES (3, 'new')", "rrc"),
            ("defaulted", "ALTER TABLE @ ADD z int DEFAULT 5 | INSERT INTO @ VALUES (3)", "rrctrrr"),
            ("rekeyed", "ALTER TABLE @ ALTER id TYPE int USING id + 10 | DELETE FROM @ WHERE id = 11", "rrdtr"),
            ("column_back", "ALTER TABLE @ RENAME note TO x | INSERT INTO @ VALUES (3) | ALTER TABLE @ RENAME x TO note", "rrctrrr"),
            ("column_new", "ALTER TABLE @ ADD x int | UPDATE @ SET x = 1 | ALTER TABLE @ RENAME x TO y", "rruutrr"),
            ("label_new", "ALTER TYPE @_mood ADD VALUE 'x' | UPDATE @ SET mood = 'x' "
                + "| ALTER TYPE @_mood RENAME VALUE 'x' TO 'y'", "rruutrr"),
            ("label_taken", "ALTER TYPE @_mood ADD VALUE 'x' | UPDATE @ SET mood = 'x' "
                + "| ALTER TYPE @_mood RENAME VALUE 'x' TO 'y' | ALTER TYPE @_mood ADD VALUE 'x'", "rruutrr"),
            ("label_twin", "CREATE TYPE @_other AS ENUM ('x'); ALTER TABLE @ ADD o @_other; ALTER TYPE @_mood ADD VALUE 'x' "
                + "| UPDATE @ SET mood = 'x' | ALTER TYPE @_mood RENAME VALUE 'x' TO 'y'", "rruutrr"),
            ("label_deleted", "ALTER TABLE @ REPLICA IDENTITY FULL; ALTER TYPE @_mood ADD VALUE 'x' | UPDATE @ SET mood = 'x' WHERE id = 1 "
                + "| ALTER TYPE @_mood RENAME VALUE 'x' TO 'y' | DELETE FROM @ WHERE id = 1 "
                + "| ALTER TYPE @_mood RENAME VALUE 'y' TO 'x'", "rrudtr"),
            ("labels_unused", "ALTER TYPE @_mood ADD VALUE 'x'; ALTER TYPE @_mood ADD VALUE 'y' | UPDATE @ SET u = -u", "rruu"),
            ("nested", "CREATE TYPE @_tag AS ENUM ('x'); ALTER TABLE @ ADD tags @_tag[]; UPDATE @ SET tags = '{x}'; "
                + "ALTER TYPE @_tag RENAME VALUE 'x' TO 'y'", "rruutrr"),
            ("key_back", "ALTER TABLE @ REPLICA IDENTITY USING INDEX @_u_key | UPDATE @ SET id = 9 WHERE id = 1 "
                + "| ALTER TABLE @ REPLICA IDENTITY DEFAULT", "rrutrr"),
            ("key_swapped", "ALTER TABLE @ DROP CONSTRAINT @_pkey, ADD PRIMARY KEY (id) | UPDATE @ SET u = 9 WHERE id = 1", "rru"),
            ("full_back", "ALTER TABLE @ REPLICA IDENTITY FULL; DELETE FROM @ WHERE id = 1; ALTER TABLE @ REPLICA IDENTITY DEFAULT", "rrd"),
            ("keyless", "ALTER TABLE @ REPLICA IDENTITY FULL, DROP CONSTRAINT @_pkey; UPDATE @ SET id = id + 1; "
                + "ALTER TABLE @ ADD PRIMARY KEY (id), REPLICA IDENTITY DEFAULT", "rrdcdctrr"),
            ("indexed", "ALTER TABLE @ REPLICA IDENTITY FULL, DROP CONSTRAINT @_u_key; UPDATE @ SET u = u + 1; "
                + "ALTER TABLE @ ADD UNIQUE (u); ALTER TABLE @ REPLICA IDENTITY USING INDEX @_u_key", "rrdcdctrr"),
            ("hidden", "INSERT INTO @ VALUES (3); ALTER TABLE @ SET SCHEMA private; INSERT INTO private.@ VALUES (4) "
                + "| DELETE FROM private.@ WHERE id = 4 | ALTER TABLE private.@ SET SCHEMA public | DELETE FROM @ WHERE id = 1", "rrcdtrr"),
            ("green", "INSERT INTO @ VALUES (3)", "rrcctrrr"),
            ("blue", "ALTER TABLE @ RENAME TO x; ALTER TABLE green RENAME TO @; ALTER TABLE x RENAME TO green "
                + "| INSERT INTO @ VALUES (4) | INSERT INTO green VALUES (5)", "rrctrrrr"),
        ];
        string[] tables = [.. cases.Select(one => one.Table)];
        await using var stream = await cluster.StreamAsync("migrated");
        await stream.Cluster.ExecuteAsync("CREATE DATABASE migrated");
        await stream.ExecuteAsync("CREATE SCHEMA private;" + string.Concat(tables.Append("whole").Select(table => $"""
            CREATE TYPE {table}_mood AS ENUM ('old');
            CREATE TABLE {table} (id int PRIMARY KEY, u serial UNIQUE, note varchar(9) DEFAULT 'n', mood {table}_mood DEFAULT 'old');
            INSERT INTO {table} VALUES (1), (2);
            """)) + "ALTER TABLE whole REPLICA IDENTITY FULL; ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_u_key");
        await using (var first = stream.Start())
        {
            await stream.CatchUpAsync(first, [.. tables, "whole"]);
        }

        await stream.ExecuteAsync("DELETE FROM whole WHERE id = 1; DROP TABLE whole; CREATE TABLE backup AS TABLE plain");
        foreach (string statement in cases.SelectMany(one => one.Migration.Replace("@", one.Table, StringComparison.Ordinal).Split('|')))
        {
            await stream.ExecuteAsync(statement);
        }

        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, [.. tables, "backup"]);
        Assert.Equal(cases.Select(one => (one.Table, one.Operations)), tables.Select(table => (table, stream.Operations(table))));
        await stream.CompareAsync(tables);
        Assert.Equal("""{"id":1}""", stream.Kafka.Committed("t.public.whole")[^1].Key);
    }

    [Fact]
    public async Task A_type_that_is_altered_under_a_transaction_across_the_snapshot_causes_another_snapshot()
    {
        string[] tables = ["swapped", "listed", "paired", "steady"];
        await using var stream = await cluster.StreamAsync("postgres", tables);
        await stream.ExecuteAsync("""
            CREATE TYPE side AS ENUM ('a', 'b'); CREATE TYPE tag AS ENUM ('a'); CREATE TYPE firm AS ENUM ('a');
            CREATE TYPE single AS (x int);
            CREATE TABLE swapped (id int PRIMARY KEY, v side); CREATE TABLE listed (id int PRIMARY KEY, v tag[]);
            CREATE TABLE paired (id int PRIMARY KEY, v single); CREATE TABLE steady (id int PRIMARY KEY, v firm)
            """);
        await using (var first = stream.Start())
        {
            await stream.CatchUpAsync(first, tables);
        }

        await using NpgsqlConnection awaited = await stream.ConnectAsync(), across = await stream.ConnectAsync();
        await stream.ExecuteAsync("BEGIN; SELECT txid_current()", awaited);
        stream.Definition = stream.Definition with { SnapshotRequests = tables.ToDictionary(table => table, _ => "1") };
        await using var engine = stream.Start();
        await engine.UntilAsync("the wait", report =>
            report.Tables?.Any(table => table.Message?.Contains("wait for the end", StringComparison.Ordinal) == true) == true);
        await stream.ExecuteAsync(
            "BEGIN; INSERT INTO swapped VALUES (1, 'a'); INSERT INTO listed VALUES (1, '{a}'); INSERT INTO paired VALUES (1, '(1)');"
                + "INSERT INTO steady VALUES (1, 'a')",
            across);
        await stream.ExecuteAsync("""
            ALTER TYPE side RENAME VALUE 'a' TO 'x'; ALTER TYPE side RENAME VALUE 'b' TO 'a'; ALTER TYPE side RENAME VALUE 'x' TO 'b';
            ALTER TYPE tag RENAME VALUE 'a' TO 'z'; ALTER TYPE single ADD ATTRIBUTE y int
            """);
        await stream.ExecuteAsync("COMMIT", awaited);
        await engine.UntilAsync("the snapshots", _ => tables.All(table => stream.Operations(table) == "t"));
        await stream.ExecuteAsync("COMMIT", across);

        await stream.CatchUpAsync(engine, tables);
        Assert.Equal(["tctr", "tctr", "tctr", "tc"], tables.Select(stream.Operations));
        await stream.CompareAsync("swapped", "listed", "steady");
    }

    [Fact]
    public async Task A_requested_snapshot_is_taken_once_and_skips_no_change_even_if_the_stream_dies_before_its_plan()
    {
        await using var stream = await cluster.StreamAsync("postgres", "asked", "unasked");
        await stream.ExecuteAsync(TestStream.Table("asked", 1) + TestStream.Table("unasked", 1));
        await using (var first = stream.Start())
        {
            await stream.CatchUpAsync(first, "asked", "unasked");
        }

        stream.Definition = stream.Definition with { SnapshotRequests = new Dictionary<string, string> { ["asked"] = "1" } };
        int plans = 0;
        await using (var engine = stream.Start(commit => commit is { HasTables: true, Events: > 0 } && ++plans == 1
            ? throw new StreamException(StreamReasons.DestinationUnavailable, "The first plan is lost.") : Task.CompletedTask))
        {
            await using var session = await stream.ConnectAsync();
            await Wait.UntilAsync("changes after the snapshot", async () =>
            {
                await stream.ExecuteAsync("UPDATE asked SET v = v + 1; UPDATE unasked SET v = v + 1", session);
                return stream.Operations("asked").Contains("tru", StringComparison.Ordinal);
            });
            await stream.VerifyAsync(engine, "asked", "unasked");
        }

        await using var later = stream.Start();
        await stream.CatchUpAsync(later, "asked", "unasked");
        Assert.Matches("^ru+tru+$", stream.Operations("asked"));
        Assert.Equal(stream.Operations("unasked"), stream.Operations("asked").Replace("tr", "", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_requested_snapshot_of_all_tables_gets_past_a_row_that_PostgreSQL_cannot_send()
    {
        await using var stream = await cluster.StreamAsync("western");
        await stream.Cluster.ExecuteAsync("CREATE DATABASE western TEMPLATE template0 ENCODING 'WIN1252' LOCALE 'C'");
        await stream.ExecuteAsync("CREATE TABLE texts (id int PRIMARY KEY, body text); INSERT INTO texts VALUES (1, 'größer €')");
        await stream.ExecuteAsync("ALTER TABLE texts ADD at timestamp; CREATE CAST (int8 AS timestamp) WITHOUT FUNCTION");
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "texts");
            await stream.ExecuteAsync("INSERT INTO texts VALUES (2, '', (-9e18)::int8::timestamp)");
            Assert.Contains("request a new snapshot", await engine.StoppedAsync(StreamReasons.TableUnsupported), StringComparison.Ordinal);
        }

        await stream.ExecuteAsync("UPDATE texts SET at = NULL WHERE id = 2");
        stream.Definition = stream.Definition with { SnapshotRequests = new Dictionary<string, string> { ["*"] = "1" } };
        await using var later = stream.Start();
        await stream.CatchUpAsync(later, "texts");
        await stream.ExecuteAsync("INSERT INTO texts VALUES (3, 'ü')");
        await stream.CatchUpAsync(later, "texts");
        Assert.Equal("rtrrc", stream.Operations("texts"));
        await stream.CompareAsync("texts");
    }

    [Fact]
    public async Task The_topic_of_a_root_has_the_rows_of_its_partitions_as_they_come_and_go()
    {
        await using var stream = await cluster.StreamAsync("postgres", "sales");
        stream.Definition = stream.Definition with { PublishViaPartitionRoot = true };
        await stream.ExecuteAsync("""
            CREATE TABLE sales (day int, id int, v int, PRIMARY KEY (day, id)) PARTITION BY LIST (day);
            CREATE TABLE day1 PARTITION OF sales FOR VALUES IN (1);
            CREATE TABLE day2 PARTITION OF sales FOR VALUES IN (2) PARTITION BY HASH (id);
            CREATE TABLE day2_all PARTITION OF day2 FOR VALUES WITH (MODULUS 1, REMAINDER 0);
            INSERT INTO sales VALUES (1, 1), (2, 2)
            """);
        await using var engine = stream.Start();
        string operations = "";
        await AfterAsync("SELECT", "rr");
        await AfterAsync(
            "CREATE TABLE day3 (v int, id int NOT NULL, day int NOT NULL); INSERT INTO day3 VALUES (0, 3, 3);"
                + "ALTER TABLE sales ATTACH PARTITION day3 FOR VALUES IN (3)",
            "r");
        Assert.Equal("""{"day":3,"id":3}""", stream.Kafka.Committed("t.public.sales")[^1].Key);
        await AfterAsync(
            "UPDATE sales SET day = 3 WHERE id = 1; TRUNCATE sales; INSERT INTO sales VALUES (1, 1), (2, 2), (3, 3)", "dctccc");
        await AfterAsync("TRUNCATE day1", "trr");
        await AfterAsync("ALTER TABLE sales DETACH PARTITION day2; INSERT INTO day2 VALUES (2, 9)", "tr");
        await AfterAsync("DROP TABLE day1, day3", "t");
        Assert.Equal(["t.public.sales"], stream.Kafka.Topics.Where(topic => topic.StartsWith("t.", StringComparison.Ordinal)));
        Assert.All(
            stream.Kafka.Committed("t.public.sales").Select(record => record.Value).OfType<string>(),
            value => Assert.Contains("\"table\":\"sales\"", value, StringComparison.Ordinal));

        async Task AfterAsync(string sql, string more)
        {
            await stream.ExecuteAsync(sql);
            operations += more;
            await engine.UntilAsync(operations, _ => stream.Operations("sales").Length >= operations.Length);
            await stream.CatchUpAsync(engine, "sales");
            Assert.Equal(operations, stream.Operations("sales"));
            await stream.CompareAsync("sales");
        }
    }

    [Theory]
    [InlineData("reattached", false, "ALTER TABLE @ ATTACH PARTITION @_a FOR VALUES FROM (0) TO (5)", "rrrtrrr")]
    [InlineData("reattached_kept", true, "ALTER TABLE @ ATTACH PARTITION @_a FOR VALUES FROM (0) TO (5)", "rrrrrr")]
    [InlineData("detached_kept", true, "SELECT", "rrrrr")]
    [InlineData("dropped_kept", true, "DROP TABLE @_a", "rrrrr")]
    public async Task A_row_that_moves_between_detached_partitions_stays_in_the_topic_of_their_root(
        string root, bool skipsTruncates, string last, string operations)
    {
        await using var stream = await cluster.StreamAsync("postgres", root);
        stream.Definition = stream.Definition with { PublishViaPartitionRoot = true, SkipTruncates = skipsTruncates };
        await RunAsync("""
            CREATE TABLE @ (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE @_a PARTITION OF @ FOR VALUES FROM (0) TO (10);
            CREATE TABLE @_b PARTITION OF @ FOR VALUES FROM (10) TO (100);
            INSERT INTO @ VALUES (1), (6), (11)
            """);
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, root);
        await RunAsync($"""
            ALTER TABLE @ DETACH PARTITION @_a; ALTER TABLE @ DETACH PARTITION @_b;
            INSERT INTO @_b VALUES (6); DELETE FROM @_a WHERE id = 6;
            ALTER TABLE @ ATTACH PARTITION @_b FOR VALUES FROM (5) TO (100); {last}
            """);
        await engine.UntilAsync(operations, _ => stream.Operations(root).Length >= operations.Length);
        await stream.CatchUpAsync(engine, root);
        Assert.Equal(operations, stream.Operations(root));
        Assert.Contains("\"op\":\"r\"", stream.Kafka.Committed($"t.public.{root}").Last(record => record.Key == """{"id":6}""").Value);

        Task RunAsync(string sql) => stream.ExecuteAsync(sql.Replace("@", root, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_stream_stops_while_another_database_has_the_name_of_its_own()
    {
        await using var stream = await cluster.StreamAsync("swapped", "swap");
        await stream.Cluster.ExecuteAsync("CREATE DATABASE swapped");
        await stream.ExecuteAsync(TestStream.Table("swap", 1));
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "swap");
            await stream.Cluster.ExecuteAsync("ALTER DATABASE swapped RENAME TO swapped_old");
            await stream.Cluster.ExecuteAsync("CREATE DATABASE swapped TEMPLATE swapped_old");
            await engine.StoppedAsync(StreamReasons.DatabaseMissing);
        }

        await using (var again = stream.Start())
        {
            Assert.Contains("no longer called", await again.StoppedAsync(StreamReasons.DatabaseMissing), StringComparison.Ordinal);
        }

        await stream.Cluster.ExecuteAsync("DROP DATABASE swapped");
        await stream.Cluster.ExecuteAsync("ALTER DATABASE swapped_old RENAME TO swapped");
        await stream.ExecuteAsync("INSERT INTO swap VALUES (2)");
        await using var later = stream.Start();
        await stream.VerifyAsync(later, "swap");
    }

    [Fact]
    public async Task Without_truncates_the_topic_of_a_root_has_the_changes_of_a_partition_exactly_up_to_its_detach()
    {
        await using var stream = await cluster.StreamAsync("postgres", "kept_days");
        stream.Definition = stream.Definition with { PublishViaPartitionRoot = true, SkipTruncates = true };
        await stream.ExecuteAsync("CREATE TABLE kept_days (id int PRIMARY KEY) PARTITION BY LIST (id);" + string.Concat(
            Enumerable.Range(1, 3).Select(n =>
                $"CREATE TABLE kept_{n} PARTITION OF kept_days FOR VALUES IN ({n}); INSERT INTO kept_{n} VALUES ({n});")));
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "kept_days");
        await stream.ExecuteAsync("ALTER TABLE kept_days DETACH PARTITION kept_1; TRUNCATE kept_1; DROP TABLE kept_1");
        await stream.CatchUpAsync(engine, "kept_days");
        Assert.Equal("rrr", stream.Operations("kept_days"));

        await stream.ExecuteAsync("DELETE FROM kept_2; ALTER TABLE kept_days DETACH PARTITION kept_2; INSERT INTO kept_2 VALUES (3)");
        await stream.CatchUpAsync(engine, "kept_days");
        Assert.Equal("rrrd", stream.Operations("kept_days"));
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Large_transactions_with_subtransactions_give_what_is_committed(int major)
    {
        await using var own = new EngineCluster { Major = major };
        await using var stream = await (major == cluster.Major ? cluster : own).StreamAsync("spilled", "kept");
        await stream.Cluster.ExecuteAsync("CREATE DATABASE spilled");
        await stream.ExecuteAsync($"""
            ALTER DATABASE spilled SET logical_decoding_work_mem = '64kB'; {TestStream.Table("kept", 1)} {TestStream.Table("other", 0)}
            SELECT pg_replication_origin_create('elsewhere')
            """);
        await using (var first = stream.Start())
        {
            await stream.CatchUpAsync(first, "kept");
        }

        const string Large = "INSERT INTO kept SELECT generate_series(1000, 1200); INSERT INTO other SELECT generate_series(1, 200)";
        await stream.ExecuteAsync($"BEGIN; SAVEPOINT a; INSERT INTO other VALUES (0); RELEASE a; {Large}; ROLLBACK");
        await stream.ExecuteAsync($"""
            SELECT pg_replication_origin_session_setup('elsewhere');
            BEGIN; INSERT INTO kept VALUES (2); SELECT pg_logical_emit_message(true, 'test', '');
            SAVEPOINT a; {Large}; ROLLBACK TO a; SAVEPOINT b; {Large}; RELEASE b; COMMIT;
            SELECT pg_replication_origin_session_reset()
            """);
        await using var engine = stream.Start();
        await stream.VerifyAsync(engine, "kept");
    }
}
