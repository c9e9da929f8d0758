using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>A table has events from the commit that makes it the stream's. A stock slot of all tables is the oracle.</summary>
[Full]
[Collection(nameof(EngineCluster))]
public sealed class NewTableTests(EngineCluster cluster)
{
    private const string Outbox = """
        CREATE TABLE outbox (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE day1 PARTITION OF outbox FOR VALUES IN (1);
        CREATE TABLE jobs (id int PRIMARY KEY); INSERT INTO jobs VALUES (1); INSERT INTO outbox VALUES (1);
        """;

    [Theory]
    [InlineData(17, true)]
    [InlineData(17, false)]
    [InlineData(18, false)]
    [InlineData(19, false)]
    public async Task A_stream_of_all_tables_has_every_change_that_a_stock_slot_has(int major, bool isRunning)
    {
        // Each table's statements, with a bar between transactions, and the operations of its topic if the stream is away.
        (string Table, string Sql, string Operations)[] cases =
        [
            ("filled", "CREATE TABLE @ (id int PRIMARY KEY); INSERT INTO @ VALUES (1), (2); DELETE FROM @ WHERE id = 1", "ccd"),
            ("copied", "CREATE TABLE @ AS SELECT 1 AS id | ALTER TABLE @ ADD PRIMARY KEY (id)", "ctr"),
            ("day2", "CREATE TABLE @ PARTITION OF outbox FOR VALUES IN (2) | INSERT INTO outbox VALUES (2); DELETE FROM @", "cd"),
            ("day1", "ALTER TABLE outbox DETACH PARTITION @ | DELETE FROM @", "rd"),
            ("tasks", "ALTER TABLE jobs RENAME TO @ | INSERT INTO @ VALUES (2); DELETE FROM @ WHERE id = 2", "cdtr"),
            ("moved", "CREATE SCHEMA fresh; CREATE TABLE fresh.@ (id int PRIMARY KEY); INSERT INTO fresh.@ VALUES (1) "
                + "| ALTER TABLE fresh.@ SET SCHEMA public; UPDATE @ SET id = 1", "utr"),
            ("logged", "CREATE UNLOGGED TABLE @ (id int PRIMARY KEY); INSERT INTO @ VALUES (1) "
                + "| ALTER TABLE @ SET LOGGED; INSERT INTO @ VALUES (2)", "ctrr"),
            ("lapsed", "CREATE TABLE @ (id int PRIMARY KEY); INSERT INTO @ VALUES (1) | ALTER TABLE @ SET UNLOGGED; UPDATE @ SET id = 2; "
                + "ALTER TABLE @ SET LOGGED", "ctr"),
            ("defaulted", "CREATE TABLE @ (id int PRIMARY KEY); INSERT INTO @ VALUES (1) | ALTER TABLE @ ADD z int DEFAULT 5", "ctr"),
            ("computed", "CREATE TABLE @ (id int PRIMARY KEY, v int GENERATED ALWAYS AS (id + 1) STORED); INSERT INTO @ VALUES (1); "
                + "ALTER TABLE @ ALTER v DROP EXPRESSION", major == 17 ? "ctr" : "c"),
            ("owned", "GRANT CREATE ON SCHEMA public TO pg_monitor; SET ROLE pg_monitor; CREATE TABLE @ (id int PRIMARY KEY); "
                + "INSERT INTO @ VALUES (1)", "c"),
            ("replica", "SET session_replication_role = replica; CREATE TABLE @ (id int PRIMARY KEY); INSERT INTO @ VALUES (1)", "c"),
        ];
        string[] tables = [.. cases.Select(one => one.Table)];
        await using var own = new EngineCluster { Major = major };
        await using var stream = await CreateAsync(major == cluster.Major ? cluster : own);
        await BeginAsync(stream, "day1", "jobs");
        await stream.ExecuteAsync("CREATE PUBLICATION stock FOR ALL TABLES");
        await using var oracle = await stream.ConnectAsync();
        await stream.ExecuteAsync("SELECT pg_create_logical_replication_slot('stock', 'pgoutput', temporary => true)", oracle);

        await using var early = isRunning ? stream.Start() : null;
        await stream.ExecuteAsync("CREATE TABLE brief (id int PRIMARY KEY); INSERT INTO brief VALUES (1); DROP TABLE brief");

        // Once the stream has listed a table, PostgreSQL refuses to make it unlogged.
        foreach (var (table, sql, _) in cases)
        {
            foreach (string statement in sql.Replace('|', isRunning && table == "lapsed" ? ';' : '|').Split('|'))
            {
                await stream.ExecuteAsync(statement.Replace("@", table, StringComparison.Ordinal));
            }
        }

        await using var late = isRunning ? null : stream.Start();
        await stream.CatchUpAsync((early ?? late)!, tables);
        await stream.CompareAsync(tables);
        await using var changes = new Npgsql.NpgsqlCommand(
            """
            SELECT array_agg(concat(lsn - '0/0', translate(chr(get_byte(data, 0)), 'IUD', 'cud')))
              FROM pg_logical_slot_peek_binary_changes('stock', NULL, NULL, 'proto_version', '1', 'publication_names', 'stock')
             WHERE chr(get_byte(data, 0)) IN ('I', 'U', 'D')
            """,
            oracle);
        Assert.Equal(
            ((string[])(await changes.ExecuteScalarAsync())!).Order(StringComparer.Ordinal),
            Events(stream).Where(e => $"{e.GetProperty("op")}" is not ("r" or "t"))
                .Select(e => $"{e.GetProperty("source").GetProperty("lsn")}{e.GetProperty("op")}").Order(StringComparer.Ordinal));
        if (!isRunning)
        {
            Assert.Equal(cases.Select(one => (one.Table, one.Operations)), tables.Select(table => (table, stream.Operations(table))));
        }
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    [InlineData(19)]
    public async Task A_table_without_a_key_has_an_event_for_every_change_and_is_held_from_its_first_update_or_delete(int major)
    {
        await using var own = new EngineCluster { Major = major, Preloads = "pgoutput" };
        await using var stream = await CreateAsync(major == cluster.Major ? cluster : own, "outbox", "audit");
        await stream.ExecuteAsync("CREATE TABLE audit (id int PRIMARY KEY)");
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "audit", "day1");
        await stream.ExecuteAsync("DROP TABLE audit");
        await engine.HeldAsync(StreamReasons.TableMissing);
        await stream.ExecuteAsync("CREATE TABLE audit (id int NOT NULL, n int DEFAULT 7); INSERT INTO audit VALUES (1), (2)");
        await stream.CatchUpAsync(engine, "audit", "day1");
        Assert.Equal("cctrr", stream.Operations("audit"));

        await stream.ExecuteAsync("UPDATE audit SET id = 3 WHERE id = 2; DELETE FROM audit WHERE id = 1; INSERT INTO audit VALUES (4)");
        await engine.HeldAsync(StreamReasons.NoReplicaIdentity);
        await stream.CatchUpAsync(engine, "day1");
        Assert.Equal("cctrrudc", stream.Operations("audit"));
        Assert.All(Events(stream).Where(e => $"{e.GetProperty("op")}" is "u" or "d"), e =>
            Assert.Equal(JsonValueKind.Null, e.GetProperty("before").ValueKind));

        await stream.ExecuteAsync("ALTER TABLE audit ADD PRIMARY KEY (id)");
        await stream.CatchUpAsync(engine, "audit", "day1");
        await stream.CompareAsync("audit");
    }

    [Fact]
    public async Task A_named_root_has_the_changes_of_a_table_exactly_while_that_is_its_partition_and_no_other_row_can_stop_it()
    {
        await using var stream = await CreateAsync(cluster, "outbox");
        stream.Definition = stream.Definition with { PublishViaPartitionRoot = true };
        await BeginAsync(stream, "outbox");
        await stream.ExecuteAsync("""
            CREATE CAST (int8 AS timestamp) WITHOUT FUNCTION; CREATE TABLE corrupt AS SELECT (-9e18)::int8::timestamp AS at;
            CREATE TABLE day2 PARTITION OF outbox FOR VALUES IN (2, 20); INSERT INTO outbox VALUES (2), (20); DELETE FROM day2 WHERE id = 2
            """);
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "outbox");
        Assert.Equal("rccd", stream.Operations("outbox"));

        await stream.ExecuteAsync("""
            CREATE TABLE day3 (id int PRIMARY KEY); INSERT INTO day3 VALUES (3), (30);
            ALTER TABLE outbox ATTACH PARTITION day3 FOR VALUES IN (3, 30); DELETE FROM outbox WHERE id = 3
            """);
        await stream.CatchUpAsync(engine, "outbox");
        Assert.Equal("rccddtrrr", stream.Operations("outbox"));

        await stream.ExecuteAsync("""
            CREATE TABLE next (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE rest PARTITION OF next DEFAULT;
            INSERT INTO next VALUES (7); ALTER TABLE outbox RENAME TO former; ALTER TABLE next RENAME TO outbox;
            INSERT INTO outbox VALUES (8); DELETE FROM outbox WHERE id = 8; DELETE FROM former
            """);
        await stream.CatchUpAsync(engine, "outbox");
        Assert.Equal("rccddtrrrcdtr", stream.Operations("outbox"));
        await stream.CompareAsync("outbox");
        Assert.Equal(["t.public.outbox"], stream.Kafka.Topics.Where(topic => topic.StartsWith("t.", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_table_that_comes_under_a_listed_name_has_its_changes_from_that_commit_on(bool skips)
    {
        await using var stream = await CreateAsync(cluster, "outbox", "jobs");
        stream.Definition = stream.Definition with { SkipTruncates = skips };
        await BeginAsync(stream, "day1", "jobs");
        string[] transactions =
        [
            "CREATE TABLE next (id int PRIMARY KEY); INSERT INTO next VALUES (5)",
            "ALTER TABLE jobs RENAME TO former; ALTER TABLE next RENAME TO jobs",
            "INSERT INTO jobs VALUES (6); DELETE FROM jobs WHERE id = 6; INSERT INTO former VALUES (9)",
            "CREATE TABLE week (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE day2 PARTITION OF week DEFAULT",
            "INSERT INTO week VALUES (2); DELETE FROM week",
            "ALTER TABLE outbox ATTACH PARTITION week FOR VALUES IN (2); INSERT INTO outbox VALUES (2); DELETE FROM week",
            "ALTER TABLE outbox DETACH PARTITION week; INSERT INTO week VALUES (2)",
            "ALTER TABLE outbox RENAME TO sent; CREATE TABLE day3 PARTITION OF sent DEFAULT; INSERT INTO sent VALUES (3); DELETE FROM day3",
        ];
        foreach (string sql in transactions)
        {
            await stream.ExecuteAsync(sql);
        }

        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "day1", "day3", "jobs");
        Assert.Equal(
            (skips ? "rcdr" : "rcdtr", "cd", "cd"), (stream.Operations("jobs"), stream.Operations("day2"), stream.Operations("day3")));
    }

    [Theory]
    [InlineData(17, "UTF8")]
    [InlineData(19, "LATIN1")]
    public async Task A_renamed_table_feeds_its_topic_exactly_until_another_table_takes_its_name(int major, string encoding)
    {
        // Each table's statements, with a bar between transactions, and the operations of its topic.
        (string Table, string Sql, string Operations)[] cases =
        [
            ("swapped", "ALTER TABLE @ RENAME TO x; ALTER TABLE jobs RENAME TO @; ALTER TABLE x RENAME TO jobs | DELETE FROM jobs", "rtr"),
            ("later", "ALTER TABLE @ RENAME TO @_old | INSERT INTO @_old VALUES (2) | CREATE TABLE @ (LIKE @_old) "
                + "| DELETE FROM @_old", "rct"),
            ("emptied", "ALTER TABLE @ RENAME TO @_old; DELETE FROM @_old; CREATE TABLE @ (LIKE @_old); TRUNCATE @_old", "rdt"),
            ("moved", "ALTER TABLE @ SET SCHEMA attic; DELETE FROM attic.@; CREATE TABLE @ (n int); INSERT INTO attic.@ SELECT 2", "rdt"),
            ("viewed", "ALTER TABLE @ RENAME TO @_new; CREATE VIEW @ AS TABLE @_new | INSERT INTO @ VALUES (2)", "rcdc"),
        ];
        string[] tables = [.. cases.Select(one => one.Table)];
        await using var own = new EngineCluster { Major = major };
        await using var stream = await (major == cluster.Major ? cluster : own).StreamAsync("taken", [.. tables, "outbox"]);
        stream.Definition = stream.Definition with { PublishViaPartitionRoot = true };
        await stream.Cluster.ExecuteAsync($"CREATE DATABASE taken TEMPLATE template0 ENCODING {encoding} LOCALE 'C' LOCALE_PROVIDER libc");
        await stream.ExecuteAsync($"{Outbox} CREATE SCHEMA attic; {string.Concat(tables.Select(table => TestStream.Table(table, 1)))}");
        await BeginAsync(stream, [.. tables, "outbox"]);
        foreach (string statement in cases.SelectMany(one => one.Sql.Replace("@", one.Table, StringComparison.Ordinal).Split('|')))
        {
            await stream.ExecuteAsync(statement);
        }

        await stream.ExecuteAsync("ALTER TABLE outbox RENAME TO s; DELETE FROM s; CREATE TABLE outbox (n int); INSERT INTO s VALUES (1)");
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, [.. tables, "outbox"]);
        await stream.ExecuteAsync("DELETE FROM viewed WHERE id = 1; INSERT INTO viewed VALUES (1)");
        await stream.CatchUpAsync(engine, [.. tables, "outbox"]);
        Assert.Equal(cases.Select(one => (one.Table, one.Operations)), tables.Select(table => (table, stream.Operations(table))));
        Assert.Equal("rdt", stream.Operations("outbox"));
    }

    [Fact]
    public async Task A_renamed_table_loses_no_change_when_the_list_gets_its_new_name()
    {
        await using var stream = await CreateAsync(cluster, "outbox", "jobs");
        stream.Definition = stream.Definition with { PublishViaPartitionRoot = true };
        await BeginAsync(stream, "jobs", "outbox");
        await stream.ExecuteAsync("ALTER TABLE jobs RENAME TO tasks; ALTER TABLE outbox RENAME TO sent");
        await stream.ExecuteAsync("DELETE FROM tasks; INSERT INTO tasks VALUES (2); DELETE FROM sent");
        stream.Definition = stream.Definition with { Tables = ["sent", "tasks"] };
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "sent", "tasks");
        Assert.Equal(("dctr", "dt"), (stream.Operations("tasks"), stream.Operations("sent")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_root_that_has_taken_over_a_name_and_its_partitions_is_followed_when_it_is_renamed(bool isRunning)
    {
        await using var stream = await CreateAsync(cluster, "outbox");
        await BeginAsync(stream, "day1");
        await stream.ExecuteAsync("""
            CREATE TABLE next (id int PRIMARY KEY) PARTITION BY RANGE (id); ALTER TABLE outbox DETACH PARTITION day1;
            ALTER TABLE next ATTACH PARTITION day1 DEFAULT; ALTER TABLE outbox RENAME TO former; ALTER TABLE next RENAME TO outbox
            """);
        await (isRunning ? SeeRootAsync(stream, "outbox") : stream.ExecuteAsync("UPDATE outbox SET id = 1"));
        await stream.ExecuteAsync("ALTER TABLE outbox RENAME TO sent; INSERT INTO sent VALUES (2); DELETE FROM sent WHERE id = 1");
        await BeginAsync(stream, "day1");
        Assert.Equal(isRunning ? "rcd" : "rucd", stream.Operations("day1"));
    }

    [Fact]
    public async Task A_root_whose_new_name_was_listed_is_followed_when_it_is_renamed_again()
    {
        await using var stream = await CreateAsync(cluster, "outbox");
        await BeginAsync(stream, "day1");
        await stream.ExecuteAsync("ALTER TABLE outbox RENAME TO sent; UPDATE sent SET id = 1");
        await stream.ExecuteAsync("CREATE TABLE day2 PARTITION OF sent DEFAULT; INSERT INTO sent VALUES (2); DELETE FROM day2");
        stream.Definition = stream.Definition with { Tables = ["sent"] };
        await BeginAsync(stream, "day1", "day2");
        await stream.ExecuteAsync("DROP TABLE day2");
        await SeeRootAsync(stream, "sent");
        await stream.ExecuteAsync("ALTER TABLE sent RENAME TO mail; DELETE FROM mail");
        await BeginAsync(stream, "day1");
        Assert.Equal(("rud", "cd"), (stream.Operations("day1"), stream.Operations("day2")));
    }

    [Theory]
    [InlineData("id regclass PRIMARY KEY DEFAULT 'jobs'")]
    [InlineData("n int DEFAULT 1, id int GENERATED ALWAYS AS (n + 1) STORED PRIMARY KEY")]
    public async Task A_new_table_that_can_get_no_snapshot_is_held_and_has_its_changes(string columns)
    {
        await using var stream = await CreateAsync(cluster);
        await BeginAsync(stream, "day1", "jobs");
        await stream.ExecuteAsync($"CREATE TABLE odd ({columns}); INSERT INTO odd DEFAULT VALUES; DELETE FROM odd");
        await using var engine = stream.Start();
        await engine.HeldAsync(StreamReasons.TableUnsupported);
        await stream.ExecuteAsync("INSERT INTO odd DEFAULT VALUES");
        await stream.CatchUpAsync(engine, "day1", "jobs");
        Assert.Equal("cdc", stream.Operations("odd"));
    }

    [Fact]
    public async Task The_changes_of_a_renamed_root_go_to_its_new_topic_at_once()
    {
        await using var stream = await CreateAsync(cluster);
        stream.Definition = stream.Definition with { PublishViaPartitionRoot = true };
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "jobs", "outbox");
        await stream.ExecuteAsync("DELETE FROM outbox; ALTER TABLE outbox RENAME TO sent; INSERT INTO sent VALUES (1)");
        await stream.CatchUpAsync(engine, "jobs", "sent");
        Assert.Equal(("rd", "c"), (stream.Operations("outbox"), stream.Operations("sent")));
    }

    [Fact]
    public async Task A_new_table_needs_no_snapshot_when_the_stream_dies_amid_its_changes()
    {
        await using var stream = await CreateAsync(cluster);
        await BeginAsync(stream, "day1", "jobs");
        await stream.ExecuteAsync(TestStream.Table("bulk", 100) + "DELETE FROM bulk WHERE id > 90");
        int batches = 0;
        await using var engine = stream.Start(commit => commit.Events > 0 && ++batches % 4 == 0
            ? throw new StreamException(StreamReasons.DestinationUnavailable, "The batch is lost.") : Task.CompletedTask);
        await stream.CatchUpAsync(engine, "bulk", "day1", "jobs");
        await stream.CompareAsync("bulk");
        Assert.Matches("^c{100}d{10}$", stream.Operations("bulk"));
        Assert.True(batches > 4);
    }

    [Fact]
    public async Task A_new_table_whose_topic_is_taken_stops_the_stream_and_keeps_its_changes()
    {
        await using var stream = await CreateAsync(cluster);
        await BeginAsync(stream, "day1", "jobs");
        stream.Kafka.SetTopic("t.public.a.b", 1);
        await stream.ExecuteAsync("CREATE TABLE a_b (id int PRIMARY KEY); INSERT INTO a_b VALUES (1); DELETE FROM a_b");
        await using var engine = stream.Start();
        await engine.StoppedAsync(StreamReasons.DestinationRefused);
        stream.Kafka.DeleteTopic("t.public.a.b");
        await stream.CatchUpAsync(engine, "a_b", "day1", "jobs");
        Assert.Equal("cd", stream.Operations("a_b"));
    }

    [Fact]
    public async Task A_stream_of_format_2_gets_the_tables_that_were_created_before_its_upgrade_and_no_longer_restricts_updates()
    {
        await using var stream = await CreateAsync(cluster);
        await BeginAsync(stream, "day1", "jobs");
        await stream.ExecuteAsync($"ALTER PUBLICATION {stream.Definition.Slot} SET (publish = 'insert, update, delete, truncate')");
        await using (var sink = stream.Kafka.Sink(stream.Definition))
        {
            var position = JsonNode.Parse((await sink.OpenAsync(TestContext.Current.CancellationToken))["position"])!.AsObject();
            position.Remove("scope");
            position["format"] = 2;
            position["publication"] = await QueryAsync<string>(stream, "SELECT concat(oid, '.', xmin) FROM pg_publication");
            var state = new Dictionary<string, byte[]> { ["position"] = Encoding.UTF8.GetBytes(position.ToJsonString()) };
            await sink.CommitAsync(new(), state, TestContext.Current.CancellationToken);
        }

        await stream.ExecuteAsync("CREATE TABLE audit AS SELECT 1 AS id; DELETE FROM jobs");
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "audit", "day1", "jobs");
        Assert.Equal(("c", "rd", 3), (stream.Operations("audit"), stream.Operations("jobs"), engine.Position!.Format));
        await stream.ExecuteAsync("DELETE FROM audit");
        await engine.UntilAsync("the delete", _ => stream.Operations("audit") == "cd");
    }

    private static Task<T> QueryAsync<T>(TestStream stream, string sql) => stream.Cluster.QueryAsync<T>(sql, stream.Definition.Database);

    private static IEnumerable<JsonElement> Events(TestStream stream) =>
        from topic in stream.Kafka.Topics
        where topic.StartsWith("t.", StringComparison.Ordinal)
        from record in stream.Kafka.Committed(topic)
        where record.Value is not null
        select JsonElement.Parse(record.Value!);

    private static async Task BeginAsync(TestStream stream, params string[] tables)
    {
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, tables);
    }

    /// <summary>Runs the stream until it knows that root as the one of <c>day1</c>.</summary>
    private static async Task SeeRootAsync(TestStream stream, string name)
    {
        uint root = await QueryAsync<uint>(stream, $"SELECT '{name}'::regclass::oid");
        await using var engine = stream.Start();
        await engine.UntilAsync("the root", _ => engine.State.Live.ToList() is [{ Ancestors: [var parent], AncestorOids: [var oid] }]
            && (parent.Name, oid) == (name, root));
    }

    private static async Task<TestStream> CreateAsync(EngineCluster cluster, params string[] tables)
    {
        string database = $"new{Guid.NewGuid():N}";
        var stream = await cluster.StreamAsync(database, tables);
        await stream.Cluster.ExecuteAsync($"CREATE DATABASE {database}");
        await stream.ExecuteAsync(Outbox);
        return stream;
    }
}
