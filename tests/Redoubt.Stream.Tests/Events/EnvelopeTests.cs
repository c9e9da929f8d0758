using System.Text.Json;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Events;

public sealed class EnvelopeTests(EventServers servers)
{
    private const string Unavailable = "__debezium_unavailable_value";

    [Fact]
    public async Task The_source_names_the_transaction_and_the_snapshot()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        database.Stream = database.Stream with { IncludeSchema = false };
        await database.RunAsync("create table t (id int primary key)");
        long start = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        object? xid = await database.RunAsync("insert into t values (1) returning xmin");
        var change = Assert.Single(await database.ChangesAsync());
        var row = Assert.Single(await database.SnapshotAsync("t"));

        var commit = CommitMessage.Parse(database.Messages[^1].Bytes);
        ulong lsn = database.Messages[^2].Lsn;
        Assert.InRange(commit.CommitMicros / 1000, start, change.Payload.GetProperty("ts_ms").GetInt64());
        Assert.Equal(("p.public.t", new EventPosition(commit.CommitLsn, 0), """{"id":1}"""), (change.Topic, change.Position, change.Key));
        Assert.Equal(Expected(change, 'c', commit.CommitMicros, "false", $"\\\"{commit.CommitLsn}\\\"", $"{xid}", lsn), change.Value);
        Assert.Equal(("p.public.t", new EventPosition(EventDatabase.Pin - 1, 1), change.Key), (row.Topic, row.Position, row.Key));
        Assert.Equal(Expected(row, 'r', 1_700_000_000_123_456, "true", "null", "null", EventDatabase.Pin), row.Value);

        static string Expected(SeenEvent seen, char op, long micros, string snapshot, string commit, string xid, ulong lsn)
        {
            long now = seen.Payload.GetProperty("ts_us").GetInt64();
            return $$"""
                {"before":null,"after":{"id":1},"source":{"version":"{{typeof(EventEncoder).Assembly.GetName().Version!.ToString(3)}}",
                "connector":"postgresql","name":"p","ts_ms":{{micros / 1000}},"snapshot":"{{snapshot}}","db":"shop",
                "sequence":"[{{commit}},\"{{lsn}}\"]","ts_us":{{micros}},"ts_ns":{{micros}}000,"schema":"public","table":"t",
                "txId":{{xid}},"lsn":{{lsn}},"xmin":null},"transaction":null,"op":"{{op}}",
                "ts_ms":{{now / 1000}},"ts_us":{{now}},"ts_ns":{{now}}000}
                """.ReplaceLineEndings("");
        }
    }

    [Fact]
    public async Task Before_and_the_key_follow_the_replica_identity()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync("create table t (id int primary key, u int not null, v text not null); create unique index i on t (u)");
        const string Changes = "insert into t values (1, 5, 'a'); update t set v = 'b'; update t set id = 2; delete from t";

        Assert.Equal(
            [
                "c {id:1} null {id:1,u:5,v:a}", "u {id:1} null {id:1,u:5,v:b}",
                "d {id:1} {id:1,u:null,v:null} null", "tombstone {id:1}", "c {id:2} null {id:2,u:5,v:b}",
                "d {id:2} {id:2,u:null,v:null} null", "tombstone {id:2}",
            ],
            await database.SummariesAsync(Changes));
        Assert.Equal(
            [
                "c {id:1} null {id:1,u:5,v:a}", "u {id:1} {id:1,u:5,v:a} {id:1,u:5,v:b}",
                "d {id:1} {id:1,u:5,v:b} null", "tombstone {id:1}", "c {id:2} null {id:2,u:5,v:b}",
                "d {id:2} {id:2,u:5,v:b} null", "tombstone {id:2}",
            ],
            await database.SummariesAsync($"alter table t replica identity full; {Changes}"));
        Assert.Equal(
            [
                "c {u:5} null {id:1,u:5,v:a}", "u {u:5} null {id:1,u:5,v:b}", "u {u:5} null {id:2,u:5,v:b}",
                "d {u:5} {id:null,u:5,v:null} null", "tombstone {u:5}",
            ],
            await database.SummariesAsync($"alter table t replica identity using index i; {Changes}"));
        Assert.Equal(
            [
                "c - null {id:1,u:5,v:a}", "u - {id:1,u:5,v:a} {id:1,u:5,v:b}", "u - {id:1,u:5,v:b} {id:2,u:5,v:b}",
                "d - {id:2,u:5,v:b} null",
            ],
            await database.SummariesAsync($"alter table t replica identity full, drop constraint t_pkey; {Changes}"));
    }

    [Fact]
    public async Task Positions_rise_within_a_topic_and_a_truncate_reaches_each_of_its_tables()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync("create table a (id int primary key); create table b ()");
        await database.RunAsync("insert into a values (1); update a set id = 2; insert into b default values; truncate a, b");

        var events = await database.ChangesAsync();
        Assert.Equal(
            ["a 0 c", "a 3 d", "a 4 tombstone", "a 5 c", "b 6 c", "a 9 t", "b 9 t"],
            events.Select(e => $"{e.Topic[^1]} {e.Position.Index} {e.Operation}"));
        Assert.Equal(["c - null {}", "t - null null"], events[4..6].Select(e => e.Summary));
        await database.RunAsync("insert into b default values");
        Assert.Equal("r - null {}", Assert.Single(await database.SnapshotAsync("b")).Summary);
    }

    [Fact]
    public async Task Ranges_of_blocks_hold_each_row_once_however_their_bytes_arrive()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        database.Stream = database.Stream with { IncludeSchema = false };
        await database.RunAsync("create table t as select g as id from generate_series(1, 700) g; create table child () inherits (t)");
        await database.RunAsync("insert into child values (0)");
        List<SeenEvent> ranges = [.. await database.SnapshotAsync("t", 0, 2), .. await database.SnapshotAsync("t", 2)];
        Assert.Equal(Enumerable.Range(1, 700), ranges.Select(e => e.After.GetProperty("id").GetInt32()));

        var table = new TableEncoder(database.Stream, await database.DescribeAsync("t"));
        byte[] bytes = await database.CopyAsync(table.Table);
        var (encoder, batch) = (new EventEncoder(), new EventBatch());
        encoder.BeginSnapshot(EventDatabase.Pin, 0);
        encoder.WriteSnapshotTruncate(table, batch);
        for (int used = 0, arrived = 0; arrived <= bytes.Length; arrived++)
        {
            used += encoder.WriteRows(table, bytes.AsSpan(used..arrived), batch);
        }

        var events = SeenEvent.AllOf(batch);
        Assert.Equal("t", events[0].Operation);
        Assert.Equal(ranges.Select(e => (e.Position, e.Summary)), events.Skip(1).Select(e => (e.Position, e.Summary)));
        Assert.All(events.Zip(events.Skip(1)), pair => Assert.True(pair.First.Position.Index < pair.Second.Position.Index));
    }

    [Fact]
    public async Task An_unchanged_TOAST_value_is_a_placeholder_unless_the_old_row_has_it()
    {
        string characters = JsonSerializer.Serialize(Unavailable.Select(c => (int)c));
        (string Type, string Value, string Placeholder)[] columns =
        [
            ("text", "repeat('x', 9000)", $"\"{Unavailable}\""),
            ("jsonb", "to_jsonb(repeat('x', 9000))", $"\"{Unavailable}\""),
            ("bytea", "repeat('x', 9000)", "\"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==\""),
            ("hstore", "hstore('k', repeat('x', 9000))", $$"""
                "{\"{{Unavailable}}\":\"{{Unavailable}}\"}"
                """),
            ("numeric", "repeat('7', 20000)", $$"""{"text":"{{Unavailable}}"}"""),
            ("text[]", "array[repeat('x', 9000)]", $"[\"{Unavailable}\"]"),
            ("int[]", "array_fill(1, '{3000}')", characters),
            ("bigint[]", "array_fill(1, '{3000}')", characters),
            ("uuid[]", "array_fill(gen_random_uuid(), '{600}')", "[\"b68a35a7-17ad-35b3-af2a-ae46edb4545a\"]"),
            ("float8[]", "array_fill(1, '{3000}')", $$"""{"text":"{{Unavailable}}"}"""),
        ];
        await using var database = await EventDatabase.CreateAsync(servers);
        string definitions = string.Concat(columns.Select((c, i) => $", c{i} {c.Type} storage external"));
        await database.RunAsync($"create extension hstore; create table t (id int primary key, n int{definitions})");
        await database.RunAsync($"insert into t values (1, 0{string.Concat(columns.Select(c => $", {c.Value}::{c.Type}"))})");
        await database.RunAsync("update t set n = 1; update t set id = 2; alter table t replica identity full; update t set n = 2");

        var events = await database.ChangesAsync();
        Assert.Equal(["c", "u", "d", "tombstone", "c", "u"], events.Select(e => e.Operation));
        Assert.Equal(columns.Select(c => c.Placeholder), Values(events[1]));
        Assert.Equal(columns.Select(c => c.Placeholder), Values(events[4]));
        Assert.Equal(Values(events[0]), Values(events[5]));

        static IEnumerable<string> Values(SeenEvent seen) => seen.After.EnumerateObject().Skip(2).Select(c => c.Value.GetRawText());
    }

    [Fact]
    public async Task A_key_that_is_stored_out_of_line_stays_the_key()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync("create table t (k text storage external, n int, v int, primary key (k, n))");
        string k = new('k', 2500);

        Assert.Equal(
            [
                $"c {{k:{k},n:1}} null {{k:{k},n:1,v:0}}", $"u {{k:{k},n:1}} null {{k:{k},n:1,v:1}}",
                $"d {{k:{k},n:1}} {{k:{k},n:1,v:null}} null", $"tombstone {{k:{k},n:1}}", $"c {{k:{k},n:2}} null {{k:{k},n:2,v:1}}",
            ],
            await database.SummariesAsync($"insert into t values ('{k}', 1, 0); update t set v = 1; update t set n = 2"));
        Assert.All(database.Messages.Where(m => m.Bytes[0] == 'U'), update => Assert.InRange(update.Bytes.Length, k.Length, k.Length + 99));
    }

    [Fact]
    public async Task Keys_are_equal_exactly_when_PostgreSQL_holds_them_equal()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync("""
            create type mood as enum ('sad');
            create table t (i interval, z timetz, b varbit, n numeric, m mood, primary key (i, z, b, n, m));
            insert into t values ('P1M', '11:00Z', '1', 1.0, 'sad'), ('P30DT10H30M', '11:00Z', '1', 1, 'sad'),
                                 ('P1M', '12:00+01', '1', 1, 'sad'), ('P1M', '11:00Z', '01', 1, 'sad')
            """);
        string[] keys = [.. (await database.ChangesAsync()).Select(e => e.Key)];
        Assert.Equal(4, keys.Distinct().Count());

        await database.RunAsync("alter type mood add value 'glad'; update t set n = 1.000");
        Assert.Equal(keys, (await database.ChangesAsync()).Select(e => e.Key));
    }

    [Theory]
    [InlineData("shop", "public", "Order-Lines.2", "shop.public.Order-Lines.2")]
    [InlineData("a.b", "my schema", "é/😀$", "a.b.my_schema._____")]
    public void A_topic_has_an_underscore_for_what_Kafka_refuses(string prefix, string schema, string table, string topic) =>
        Assert.Equal(topic, TopicNames.Of(prefix, schema, table));

    [Fact]
    public void Topics_are_cut_at_the_limit_and_collide_as_in_Kafka()
    {
        Assert.Equal(new string('p', 245) + ".s.t", TopicNames.Of(new string('p', 245), "s", "table"));
        Assert.Equal(TopicNames.CollisionKey(TopicNames.Of("p", "a.b", "c")), TopicNames.CollisionKey(TopicNames.Of("p", "a", "b c")));
        Assert.NotEqual(TopicNames.CollisionKey("p.a.b-c"), TopicNames.CollisionKey("p.a.b_c"));
    }
}
