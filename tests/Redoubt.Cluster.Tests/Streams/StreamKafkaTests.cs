using System.Text.Json;
using Redoubt.Control.Streams;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A stream into librdkafka's mock cluster, read by kcat. The mock shows aborted records, so this proves no transaction.</summary>
[Collection(typeof(SharedStreamCluster))]
public sealed class StreamKafkaTests(StreamCluster cluster)
{
    [Fact]
    public async Task Events_reach_their_topics_in_order_for_each_key_and_one_that_is_too_large_stops_the_stream()
    {
        await using var kafka = await MockKafka.StartAsync();
        await using var stream = await cluster.PrepareAsync("wire");
        var workload = new Workload(stream, seed: 1);
        await workload.AddTableAsync("plain", 200);
        await stream.SqlAsync("CREATE TABLE documents (id int PRIMARY KEY, body text)");
        await stream.CreateAtAsync(kafka.Address, "--max-event-bytes", "20000");
        await workload.WriteAsync(50);
        await stream.CatchUpAsync(tables: 2);

        await stream.SqlAsync("INSERT INTO documents VALUES (4711, repeat('x', 30000))");
        await workload.WriteAsync(20);
        var stopped = await stream.UntilAsync("the stop", s => s is { State: StreamStates.Stopped, Reason: StreamReasons.EventTooLarge });
        Assert.Matches("documents.*4711|4711.*documents", stopped.Message);
        await cluster.OnAsync("stream", "update", stream.Name, "--max-event-bytes", "100000");
        await stream.CatchUpAsync();

        await AssertFoldsAsync(kafka, stream, "plain");
        var document = Assert.Single(await ReadAsync(kafka, stream.TopicOf("documents")));
        Assert.Equal(30_000, JsonElement.Parse(document.Value!).GetProperty("after").GetProperty("body").GetString()!.Length);
    }

    [Fact, Soak]
    public async Task While_the_broker_is_away_the_stream_waits_then_warns_and_at_last_loses_its_slot()
    {
        await using var kafka = await MockKafka.StartAsync();
        await using var own = new StreamCluster();
        await own.UpAsync(version: 17, "max_slot_wal_keep_size: 128MB", copies: 1);
        var stream = await own.PrepareAsync("away");
        var workload = new Workload(stream, seed: 1);
        await workload.AddTableAsync("plain", 200);
        await stream.CreateAtAsync(kafka.Address);
        Assert.Null((await stream.CatchUpAsync(tables: 1)).SlotWarning);

        kafka.Pause();
        await workload.WriteAsync(50);
        await stream.UntilAsync("the wait", s => s is { State: StreamStates.Waiting, Reason: StreamReasons.DestinationUnavailable });
        await WriteLogAsync(stream, megabytes: 80);
        await stream.UntilAsync(
            "the warning", s => s is { SlotWarning: not null, SlotUsed: > 0.5, LagBytes: > 80_000_000, LagSeconds: > 0 });
        Assert.InRange((await stream.MetricsAsync())["redoubt_stream_slot_used_ratio"], 0.5, 1);

        kafka.Resume();
        await stream.CatchUpAsync();
        await AssertFoldsAsync(kafka, stream, "plain");
        await stream.UntilAsync("the warning to end", s => s.SlotWarning is null);

        kafka.Pause();
        await workload.WriteAsync(10);
        await stream.UntilAsync("the wait", s => s.State == StreamStates.Waiting);
        await WriteLogAsync(stream, megabytes: 200);
        await stream.SqlAsync("CHECKPOINT");
        Assert.Equal("lost", await stream.SqlAsync("SELECT wal_status FROM pg_replication_slots"));
        kafka.Resume();
        Assert.Contains("slot", await stream.StoppedAsync(StreamReasons.SlotLost), StringComparison.Ordinal);
        await own.OnAsync("stream", "delete", stream.Name);
        await stream.AssertGoneAsync();
    }

    [Fact]
    public async Task Events_wait_for_a_broker_that_is_away()
    {
        await using var kafka = await MockKafka.StartAsync();
        await using var stream = await cluster.PrepareAsync("paused");
        var workload = new Workload(stream, seed: 2);
        await workload.AddTableAsync(Workload.FullTable, 20);
        await stream.CreateAtAsync(kafka.Address);
        var before = await stream.CatchUpAsync(tables: 1);

        kafka.Pause();
        await workload.WriteAsync(30);
        Assert.Equal(before.Events, (await stream.UntilAsync("the lag to show", s => s is { LagBytes: > 0, LagSeconds: > 1 })).Events);
        kafka.Resume();
        await stream.CatchUpAsync();
        await AssertFoldsAsync(kafka, stream, Workload.FullTable);
    }

    private static Task<string?> WriteLogAsync(TestStream stream, int megabytes) => stream.SqlAsync(
        $"SELECT count(pg_logical_emit_message(false, 'x', repeat('y', 1000000), true)) FROM generate_series(1, {megabytes})");

    /// <summary>A topic as a consumer reads it that does not read committed only: it skips a position that it has seen.</summary>
    private static async Task<List<KafkaRecord>> ReadAsync(MockKafka kafka, string topic) =>
        [.. (await kafka.ReadAsync(topic)).DistinctBy(r => r.Position)];

    private static async Task AssertFoldsAsync(MockKafka kafka, TestStream stream, string table)
    {
        var records = await ReadAsync(kafka, stream.TopicOf(table));
        var fold = new TableFold(table, isOnePartition: false);
        fold.Apply(records.Where(r => r.Value is not null).Select(r => JsonElement.Parse(r.Value!)));
        fold.AssertEquals(await stream.RowsAsync(table));
        Assert.Equal(fold.Counts["d"], records.Count(r => r.Value is null));
        Assert.True(records.DistinctBy(r => r.Partition).Count() > 1, "all keys are in one partition");
        Assert.All(records.GroupBy(r => r.Key), key => Assert.Single(key.DistinctBy(r => r.Partition)));
    }
}
