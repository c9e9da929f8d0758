using Redoubt.Control.Streams;
using Redoubt.Streaming.Tests.Sinks;

namespace Redoubt.Streaming.Tests.Engine;

[Full]
[Collection(nameof(EngineCluster))]
public sealed class StopTests(EngineCluster cluster)
{
    [Fact]
    [Soak]
    public async Task The_slot_follows_the_destination_and_never_passes_it_and_a_slot_that_has_is_not_read()
    {
        await using var stream = await cluster.StreamAsync("postgres", "followed");
        await stream.ExecuteAsync(TestStream.Table("followed", 1) + TestStream.Table("unrelated", 0));
        await stream.ExecuteAsync($"SELECT pg_create_physical_replication_slot('s' || n) FROM generate_series(1, {EngineCluster.Slots}) n");
        TaskCompletionSource? stuck = null;
        await using (var engine = stream.Start(commit => commit.Events > 0 && stuck is not null ? stuck.Task : Task.CompletedTask))
        {
            await engine.StoppedAsync(StreamReasons.NoFreeSlot);
            await stream.ExecuteAsync("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_type = 'physical'");
            await stream.CatchUpAsync(engine, "followed");

            // A quiet table holds no WAL, and a transaction that waits for the destination holds all of its own.
            await stream.ExecuteAsync("INSERT INTO unrelated SELECT generate_series(1, 200)");
            var quiet = await stream.FlushAsync();
            await Wait.UntilAsync("the slot to let go", async () => await stream.SlotAsync("restart_lsn") >= quiet);
            await stream.ExecuteAsync("INSERT INTO unrelated SELECT generate_series(201, 400)");
            var before = await stream.FlushAsync();
            await stream.CatchUpAsync(engine, "followed");
            stuck = new TaskCompletionSource();
            await stream.ExecuteAsync("INSERT INTO followed VALUES (2)");
            var after = await stream.FlushAsync();
            await stream.ExecuteAsync("INSERT INTO unrelated SELECT generate_series(401, 600)");
            await Wait.UntilAsync("an advance", async () => await stream.SlotAsync("confirmed_flush_lsn") >= before);
            await engine.UntilAsync("more rounds", report => report.LagSeconds > 2);
            Assert.True(await stream.SlotAsync("confirmed_flush_lsn") < after);
        }

        var kafka = stream.Kafka;
        stream.Kafka = new KafkaModel();
        await using (var engine = stream.Start())
        {
            Assert.Contains(
                "no longer in the destination", await engine.StoppedAsync(StreamReasons.PositionLost), StringComparison.Ordinal);
        }

        stream.Kafka = kafka;
        await stream.ExecuteAsync($"SELECT pg_replication_slot_advance('{stream.Definition.Slot}', pg_current_wal_lsn())");
        await stream.ExecuteAsync("CHECKPOINT");
        await using (var engine = stream.Start())
        {
            Assert.Contains("beyond the destination's", await engine.StoppedAsync(StreamReasons.PositionLost), StringComparison.Ordinal);
            await stream.ExecuteAsync($"SELECT pg_drop_replication_slot('{stream.Definition.Slot}')");
            await engine.StoppedAsync(StreamReasons.SlotLost);
        }

        Assert.Equal("r", stream.Operations("followed"));
    }

    [Fact]
    public async Task An_event_that_is_too_large_stops_the_stream_exactly_there_and_a_dropped_publication_stops_it_too()
    {
        await using var stream = await cluster.StreamAsync("postgres", "large");
        await stream.ExecuteAsync("CREATE TABLE large (id int PRIMARY KEY, v int DEFAULT 0, body text)");
        await using (var engine = stream.Start())
        {
            await stream.CatchUpAsync(engine, "large");
            await stream.ExecuteAsync("INSERT INTO large VALUES (1, 0, ''), (2, 0, repeat('x', 5000)), (3, 0, '')");
            await engine.StoppedAsync(StreamReasons.EventTooLarge);
            Assert.Equal("1:0", stream.Fold("large"));
        }

        stream.Definition = stream.Definition with { Kafka = stream.Definition.Kafka! with { MaxEventBytes = 8192 } };
        await using var later = stream.Start();
        await stream.VerifyAsync(later, "large");
        await stream.ExecuteAsync($"ALTER PUBLICATION {stream.Definition.Slot} SET (publish = 'insert'); DELETE FROM large");
        await stream.VerifyAsync(later, "large");
        Assert.Equal("cccddd", stream.Operations("large"));
        await stream.ExecuteAsync($"DROP PUBLICATION {stream.Definition.Slot}");
        Assert.Contains("altered the publication", await later.StoppedAsync(StreamReasons.SlotLost), StringComparison.Ordinal);
    }

    [Fact]
    [Soak]
    public async Task A_stream_begins_and_is_dropped_after_the_superuser_was_renamed()
    {
        await using var stream = await cluster.StreamAsync("postgres", "renamed");
        await stream.ExecuteAsync(TestStream.Table("renamed", 1) + "CREATE ROLE deputy SUPERUSER");
        await using var session = await stream.ConnectAsync();
        await stream.ExecuteAsync("SET SESSION AUTHORIZATION deputy; ALTER ROLE postgres RENAME TO chief", session);
        try
        {
            await using (var engine = stream.Start())
            {
                await engine.UntilAsync("the snapshot", _ => stream.Operations("renamed") == "r");
            }

            await stream.DropAsync();
        }
        finally
        {
            await stream.ExecuteAsync("ALTER ROLE chief RENAME TO postgres", session);
        }
    }
}
