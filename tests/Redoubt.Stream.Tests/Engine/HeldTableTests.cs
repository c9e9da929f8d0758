using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>Whatever happens to the table <c>hit</c>, <c>other</c> gets each of its changes, and <c>hit</c> ends equal.</summary>
[Full]
[Collection(nameof(EngineCluster))]
public sealed class HeldTableTests(EngineCluster cluster)
{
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
        await HoldAsync(stream, engine, "ALTER TABLE hit RENAME TO h?; UPDATE h? SET v = v + 1", StreamReasons.TableMissing);
        await RepairAsync(stream, engine, "DELETE FROM h? WHERE id = 1; ALTER TABLE h? RENAME TO hit");

        Assert.All(stream.Kafka.Committed("t.public.other"), record =>
        {
            var row = System.Text.Json.JsonElement.Parse(record.Value!).GetProperty("after");
            Assert.Equal("l\uEF81 b\uEF81", $"{row.GetProperty("label")} {row.GetProperty("body")}");
        });
    }

    [Fact]
    public async Task A_table_that_somebody_unpublishes_or_filters_gets_a_new_snapshot()
    {
        await using var stream = await CreateAsync();
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "hit", "other");
        string alter = $"ALTER PUBLICATION {stream.Definition.Slot}";

        await stream.ExecuteAsync($"{alter} DROP TABLE hit; DELETE FROM hit WHERE id = 2");
        await engine.UntilAsync("the snapshot", _ => stream.Operations("hit") == "rrtr");
        await stream.ExecuteAsync($"{alter} SET TABLE other, hit WHERE (id < 0); INSERT INTO hit VALUES (3)");
        await engine.UntilAsync("the next snapshot", _ => stream.Operations("hit") == "rrtrtrr");
        await RepairAsync(stream, engine, "UPDATE hit SET v = v + 1");
    }

    [Theory]
    [InlineData("text DEFAULT repeat('x', 5000)", "delete", StreamReasons.EventTooLarge)]
    [InlineData("timestamp DEFAULT (-9e18)::int8::timestamp", "delete", StreamReasons.TableUnsupported)]
    [InlineData("int DEFAULT 1", "compact", StreamReasons.DestinationRefused)]
    public async Task An_event_that_fails_holds_its_table_until_a_snapshot_is_requested(string column, string policy, string reason)
    {
        await using var stream = await CreateAsync();
        stream.Kafka.SetTopic("t.public.hit", 1, policy);
        await stream.ExecuteAsync("CREATE CAST (int8 AS timestamp) WITHOUT FUNCTION");
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "hit", "other");
            await HoldAsync(stream, engine, $"ALTER TABLE hit ADD bad {column}", reason);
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
            await UnpublishedAsync(stream);
            await stream.ExecuteAsync("UPDATE hit SET v = 7; ALTER TABLE hit ADD PRIMARY KEY (id)");
        }

        await using var engine = stream.Start();
        await RepairAsync(stream, engine, "UPDATE other SET v = v + 1");
    }

    /// <summary>A question mark stands for the byte 0x81.</summary>
    private static Task ExecuteAsync(TestStream stream, string sql) =>
        stream.ExecuteAsync($"DO $do$BEGIN EXECUTE replace($sql${sql}$sql$, '?', chr(129)); END$do$");

    private static Task UnpublishedAsync(TestStream stream) => Wait.UntilAsync(
        "the table to leave the publication",
        () => stream.Cluster.QueryAsync<bool>("SELECT count(*) = 1 FROM pg_publication_rel", stream.Definition.Database));

    private static async Task HoldAsync(TestStream stream, RunningEngine engine, string sql, string words)
    {
        await ExecuteAsync(stream, sql);
        await engine.HeldAsync(words);
        await UnpublishedAsync(stream);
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
