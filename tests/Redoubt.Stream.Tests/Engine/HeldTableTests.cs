using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>Whatever happens to the table <c>hit</c>, <c>other</c> gets each of its changes, and <c>hit</c> ends equal.</summary>
[Full]
[Collection(nameof(EngineCluster))]
public sealed class HeldTableTests(EngineCluster cluster)
{
    /// <summary>JSON takes six bytes for each of these characters.</summary>
    private const string LargeRow = "INSERT INTO hit VALUES (3, 0, repeat(chr(1), 1000))";

    [Theory]
    [InlineData("SQL_ASCII")]
    [InlineData("WIN1252")]
    public async Task A_name_without_UTF8_holds_at_most_its_own_table(string encoding)
    {
        await using var stream = await CreateAsync(encoding);
        await ExecuteAsync(stream, """
            CREATE SCHEMA s?; CREATE TABLE s?.t? (c? int PRIMARY KEY); CREATE TYPE s?.e? AS ENUM ('l?');
            ALTER TABLE other ADD label s?.e? DEFAULT 'l?', ADD body text DEFAULT 'b?'
            """);
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "hit", "other");

        await HoldAsync(stream, engine, "ALTER TABLE hit RENAME pad TO p?; UPDATE hit SET v = v + 1", "UTF-8");
        await RepairAsync(stream, engine, "ALTER TABLE hit RENAME p? TO pad");
        await HoldAsync(stream, engine, "ALTER TABLE hit RENAME TO h?; UPDATE h? SET v = v + 1", "UTF-8");
        await RepairAsync(stream, engine, "DELETE FROM h? WHERE id = 1; ALTER TABLE h? RENAME TO hit");

        Assert.All(stream.Kafka.Committed("t.public.other"), record =>
        {
            var row = System.Text.Json.JsonElement.Parse(record.Value!).GetProperty("after");
            Assert.Equal("l\uEF81 b\uEF81", $"{row.GetProperty("label")} {row.GetProperty("body")}");
        });
    }

    [Fact]
    public async Task A_name_that_another_could_equal_in_UTF8_holds_its_table()
    {
        await using var stream = await CreateAsync("EUC_JP");
        await stream.ExecuteAsync(Named("ALTER TABLE hit ADD %I int DEFAULT 1", "a2e2"));
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "hit", "other");

        await HoldAsync(stream, engine, Named("ALTER TABLE hit ADD %I int", "adf0"), "UTF-8");
        await RepairAsync(stream, engine, Named("ALTER TABLE hit RENAME %I TO twin", "adf0"));

        static string Named(string sql, string hex) => $"DO $$BEGIN EXECUTE format('{sql}', convert_from('\\x{hex}', 'EUC_JP')); END$$";
    }

    /// <summary>Outside a key, the character is converted as PostgreSQL does it.</summary>
    [Theory]
    [InlineData("EUC_JP", "a2e2", "adf0", "\u2252")]
    [InlineData("EUC_JIS_2004", "a4f7", "abe5", "\u02E9\u02E5")]
    [InlineData("SQL_ASCII", "e9", "eebfa9", "\uEFE9")]
    public async Task A_key_that_another_could_equal_in_UTF8_stops_the_stream(string encoding, string usual, string twin, string text)
    {
        await using var stream = await CreateAsync(encoding);
        await stream.ExecuteAsync($"""
            ALTER TABLE hit ADD body text DEFAULT {Text(twin)}, ADD k text DEFAULT {Text(usual)}, DROP CONSTRAINT hit_pkey,
                ADD PRIMARY KEY (id, k)
            """);
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "hit", "other");
            await stream.ExecuteAsync("UPDATE hit SET v = v + 1");
            await stream.VerifyAsync(engine, "hit", "other");
            await stream.ExecuteAsync($"UPDATE hit SET k = {Text(twin)} WHERE id = 2");
            Assert.Contains(twin, await engine.StoppedAsync(StreamReasons.TableUnsupported), StringComparison.Ordinal);
        }

        Assert.Equal("rruu", stream.Operations("hit"));
        Assert.All(stream.Kafka.Committed("t.public.hit"), record =>
            Assert.Equal(text, System.Text.Json.JsonElement.Parse(record.Value!).GetProperty("after").GetProperty("body").GetString()));

        stream.Definition = stream.Definition with { SnapshotRequests = new Dictionary<string, string> { ["hit"] = "1" } };
        await using (var again = stream.Start())
        {
            await again.UntilAsync("the snapshot", _ => stream.Operations("hit").Contains('t', StringComparison.Ordinal));
            Assert.Contains(twin, await again.StoppedAsync(StreamReasons.TableUnsupported), StringComparison.Ordinal);
        }

        stream.Definition = stream.Definition with { SnapshotRequests = new Dictionary<string, string> { ["hit"] = "2" } };
        await stream.ExecuteAsync($"UPDATE hit SET k = {Text(usual)}");
        await using var later = stream.Start();
        await RepairAsync(stream, later, "DELETE FROM hit WHERE id = 1");

        string Text(string hex) => $"convert_from('\\x{hex}', '{encoding}')";
    }

    [Fact]
    public async Task A_table_that_somebody_unpublishes_or_filters_misses_no_change_and_gets_a_new_snapshot()
    {
        await using var stream = await CreateAsync();
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "hit", "other");
        string alter = $"ALTER PUBLICATION {stream.Definition.Slot}";

        await stream.ExecuteAsync($"{alter} DROP TABLE hit; DELETE FROM hit WHERE id = 2");
        await engine.UntilAsync("the snapshot", _ => stream.Operations("hit") == "rrdtr");
        await stream.ExecuteAsync($"{alter} SET TABLE other, hit WHERE (id < 0); INSERT INTO hit VALUES (3)");
        await engine.UntilAsync("the next snapshot", _ => stream.Operations("hit") == "rrdtrctrr");
        await RepairAsync(stream, engine, "UPDATE hit SET v = v + 1");
    }

    [Theory]
    [InlineData("text DEFAULT repeat('x', 5000)", "delete", StreamReasons.EventTooLarge)]
    [InlineData("timestamp DEFAULT (-9e18)::int8::timestamp", "delete", StreamReasons.TableUnsupported)]
    [InlineData("int DEFAULT 1", "compact", StreamReasons.DestinationRefused)]
    public async Task An_event_that_fails_stops_the_stream_until_a_snapshot_is_requested(string column, string policy, string reason)
    {
        await using var stream = await CreateAsync();
        stream.Kafka.SetTopic("t.public.hit", 1, policy);
        await stream.ExecuteAsync("CREATE CAST (int8 AS timestamp) WITHOUT FUNCTION");
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "hit", "other");
            await stream.ExecuteAsync($"ALTER TABLE hit ADD bad {column}");
            await engine.StoppedAsync(reason);
            await stream.ExecuteAsync("UPDATE other SET v = v + 1");
        }

        stream.Kafka.SetTopic("t.public.hit", 1, "delete");
        stream.Definition = stream.Definition with { SnapshotRequests = SnapshotRequest.For(["hit"]) };
        await stream.ExecuteAsync("ALTER TABLE hit DROP bad");
        await using var later = stream.Start();
        await RepairAsync(stream, later, "DELETE FROM hit WHERE id = 1");
    }

    [Fact]
    public async Task A_table_that_loses_its_key_while_the_destination_is_away_can_be_updated()
    {
        await using var stream = await CreateAsync();
        await using (var first = stream.Start())
        {
            await stream.CatchUpAsync(first, "hit", "other");
        }

        await using (stream.Start(() => throw new StreamException(StreamReasons.DestinationUnavailable, "It is away.")))
        {
            await stream.ExecuteAsync("ALTER TABLE hit DROP CONSTRAINT hit_pkey");
            await stream.ExecuteAsync("UPDATE hit SET v = v + 1; ALTER TABLE hit ADD PRIMARY KEY (id)");
        }

        await using var engine = stream.Start();
        await RepairAsync(stream, engine, "UPDATE other SET v = v + 1");
        Assert.Equal("rruutrr", stream.Operations("hit"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_event_and_a_rename_of_a_named_table_lose_no_change(bool skips)
    {
        await using var stream = await CreateAsync();
        stream.Definition = stream.Definition with { SkipTruncates = skips };
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "hit", "other");
            await stream.ExecuteAsync("ALTER TABLE hit RENAME TO away; UPDATE away SET v = v + 1");
            await stream.CatchUpAsync(engine, "hit", "other");
            await engine.UntilAsync("the new name", report => report.Tables![0].Message == "It is now called 'public.away'.");
            await RepairAsync(stream, engine, "ALTER TABLE away RENAME TO hit");
            await stream.ExecuteAsync($"{LargeRow}; DELETE FROM hit WHERE id <> 2");
            await engine.StoppedAsync(StreamReasons.EventTooLarge);
        }

        stream.Definition = stream.Definition with { Kafka = stream.Definition.Kafka! with { MaxEventBytes = 8192 } };
        await using var later = stream.Start();
        await stream.VerifyAsync(later, "hit", "other");
        Assert.Equal("rruucdd", stream.Operations("hit"));
    }

    [Theory]
    [InlineData(false, "rrtrr")]
    [InlineData(true, "rrrr")]
    public async Task A_pending_request_gets_the_stream_past_an_event_that_fails(bool skips, string operations)
    {
        await using var stream = await CreateAsync();
        stream.Definition = stream.Definition with { SkipTruncates = skips };
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "hit", "other");
        }

        await stream.ExecuteAsync($"{LargeRow}; DELETE FROM hit WHERE id = 3");
        stream.Definition = stream.Definition with { SnapshotRequests = SnapshotRequest.For(["hit"]) };
        await using var later = stream.Start();
        await stream.CatchUpAsync(later, "hit", "other");
        Assert.Equal(operations, stream.Operations("hit"));
    }

    [Fact]
    public async Task A_locked_table_keeps_no_other_from_joining_or_leaving_the_publication()
    {
        await using var stream = await CreateAsync();
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "hit", "other");
        }

        await stream.ExecuteAsync("""
            ALTER TABLE hit REPLICA IDENTITY NOTHING; CREATE TABLE busy (id int PRIMARY KEY);
            CREATE TABLE fresh (id int PRIMARY KEY); INSERT INTO fresh VALUES (1)
            """);
        await using var locker = await stream.ConnectAsync();
        await using var locking = new Npgsql.NpgsqlCommand("BEGIN; LOCK hit, busy IN SHARE UPDATE EXCLUSIVE MODE", locker);
        await locking.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        stream.Definition = stream.Definition with { Tables = [] };
        await using var later = stream.Start();
        await later.UntilAsync("the new table's row", _ => stream.Operations("fresh") == "r");
    }

    /// <summary>A question mark stands for the byte 0x81.</summary>
    private static Task ExecuteAsync(TestStream stream, string sql) => stream.ExecuteAsync(
        sql.Contains('?', StringComparison.Ordinal) ? $"DO $do$BEGIN EXECUTE replace($sql${sql}$sql$, '?', chr(129)); END$do$" : sql);

    private static async Task HoldAsync(TestStream stream, RunningEngine engine, string sql, string words)
    {
        await ExecuteAsync(stream, sql);
        await engine.HeldAsync(words);
        await stream.ExecuteAsync("UPDATE other SET v = v + 1");
        await stream.VerifyAsync(engine, "other");
    }

    private static async Task RepairAsync(TestStream stream, RunningEngine engine, string sql)
    {
        await ExecuteAsync(stream, sql);
        await stream.VerifyAsync(engine, "hit", "other");
        Assert.Matches("^ru*$", stream.Operations("other"));
        Assert.Equal(0, (await engine.MetricsAsync())["redoubt_stream_held_tables"]);
    }

    private async Task<TestStream> CreateAsync(string encoding = "UTF8")
    {
        string database = $"held{Guid.NewGuid():N}";
        var stream = await cluster.StreamAsync(database, "hit", "other");
        await stream.Cluster.ExecuteAsync($"CREATE DATABASE {database} TEMPLATE template0 ENCODING '{encoding}' LOCALE 'C'");
        await stream.ExecuteAsync(TestStream.Table("hit", 2) + TestStream.Table("other", 1));
        return stream;
    }
}
