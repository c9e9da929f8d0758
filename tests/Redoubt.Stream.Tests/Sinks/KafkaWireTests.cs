using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using static Redoubt.Streaming.Tests.Sinks.SinkData;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>The Kafka sink with the real client, against librdkafka's mock clusters, read by kcat.</summary>
[Full]
public sealed class KafkaWireTests
{
    [Fact]
    public async Task Keys_headers_tombstones_and_partitions_are_as_Java_clients_expect()
    {
        await using var kafka = await MockKafka.StartAsync(brokers: 3);
        var stream = NewStream(kafka.Address);
        string topic = stream.Topic();
        List<(string Topic, string? Key, string? Value)> events =
        [
            .. KafkaSinkTests.JavaHashes.Keys.Select(key => (topic, (string?)key, (string?)$"{{\"é\":\"{key}\"}}")),
            (topic, "foobar", null), (topic, null, "first"), (topic, null, "second"),
        ];

        Assert.Equal("", await stream.Sink().OnceAsync("position=1 tables=t", events));

        var records = (await kafka.ReadAsync(topic)).OrderBy(r => r.Position, StringComparer.Ordinal).ToList();
        Assert.Equal(events.Select(e => (e.Key, e.Value)), records.Select(r => (r.Key, r.Value)));
        Assert.Equal(events.Select((_, i) => $"00000000000000AB-000000000000000{i}"), records.Select(r => r.Position));
        Assert.All(records, r => Assert.Equal(r.Key is null ? 0 : (KafkaSinkTests.JavaHashes[r.Key] & int.MaxValue) % 4, r.Partition));
        Assert.Equal("position=1 tables=t", await stream.Sink().OnceAsync());
    }

    [Fact]
    public async Task Batch_larger_than_the_client_queue_arrives_in_order()
    {
        await using var kafka = await MockKafka.StartAsync();
        var stream = NewStream(kafka.Address);
        string topic = stream.Topic();
        string large = new('x', (1 << 20) - 2);
        var values = Enumerable.Range(0, 400).Select(i => $"{i}").ToList();

        await stream.Sink().OnceAsync(
            "n=1",
            values.SelectMany((value, i) => i % 10 == 0
                ? new (string, string?, string?)[] { (topic, "k", value), (stream.Topic("large"), value[..1], large) }
                : [(topic, "k", value)]));

        Assert.Equal(values, (await kafka.ReadAsync(topic)).Select(r => r.Value));
        Assert.Equal("n=1", await stream.Sink().OnceAsync());
    }

    [Fact]
    public async Task Silent_broker_fails_or_cancels_every_call_and_loses_nothing()
    {
        await using var kafka = await MockKafka.StartAsync();
        var stream = NewStream(kafka.Address);
        string topic = stream.Topic();
        await using (var sink = stream.Sink())
        {
            await sink.OpenAsync();
            await sink.CommitAsync("n=1", (topic, "k", "1"));
            kafka.Pause();
            using var soon = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                () => sink.CommitAsync(Batch((topic, "k", "2")), StateOf("n=2"), soon.Token));
        }

        var impatient = new KafkaSettings(stream, null) { Timeout = TimeSpan.FromMilliseconds(300) };
        await new KafkaSink(stream, () => new KafkaClient(impatient, NullLogger.Instance), NullLogger.Instance).OnceAsync()
            .FailsAsync(StreamReasons.DestinationUnavailable, kafka.Address);

        kafka.Resume();
        Assert.Equal("n=1", await stream.Sink().OnceAsync("n=2", (topic, "k", "2")));
        Assert.Equal(["1", "2"], (await kafka.ReadAsync(topic)).Select(r => r.Value).Distinct());
    }

    [Theory]
    [InlineData(BundledMock.Produce, ErrorCode.MsgSizeTooLarge, StreamReasons.EventTooLarge, "key 'large'")]
    [InlineData(BundledMock.Produce, ErrorCode.InvalidRecord, StreamReasons.DestinationRefused, "rejects records")]
    [InlineData(BundledMock.Produce, ErrorCode.TopicAuthorizationFailed, StreamReasons.DestinationRefused, "allow its user")]
    [InlineData(BundledMock.Produce, ErrorCode.InvalidProducerEpoch, StreamReasons.DestinationUnavailable, "fenced")]
    [InlineData(BundledMock.AddPartitionsToTxn, ErrorCode.TopicAuthorizationFailed, StreamReasons.DestinationRefused, "allow its user")]
    [InlineData(BundledMock.AddPartitionsToTxn, ErrorCode.ProducerFenced, StreamReasons.DestinationUnavailable, "fenced")]
    [InlineData(BundledMock.EndTxn, ErrorCode.ProducerFenced, StreamReasons.DestinationUnavailable, "fenced")]
    public async Task Error_of_a_broker_fails_the_commit_with_its_reason(short request, ErrorCode error, string reason, string words)
    {
        using var kafka = new BundledMock();
        var stream = NewStream(kafka.Address);
        string topic = stream.Topic();
        kafka.CreateTopic(topic, 1);
        await using (var sink = stream.Sink())
        {
            await sink.OpenAsync();
            kafka.FailNext(request, error);
            await sink.CommitAsync("n=1", (topic, "k", "1"), (topic, "large", "22222")).FailsAsync(reason, words);
        }

        // The mock shows aborted records, so the state may be there only if all events were acknowledged.
        Assert.Equal(request == BundledMock.EndTxn ? "n=1" : "", await stream.Sink().OnceAsync());
    }

    [Fact]
    public async Task Passing_errors_are_retried_within_the_commit()
    {
        using var kafka = new BundledMock();
        var stream = NewStream(kafka.Address);
        await using var sink = stream.Sink();
        kafka.FailNext(BundledMock.InitProducerId, ErrorCode.ConcurrentTransactions);
        await sink.OpenAsync();
        kafka.FailNext(BundledMock.AddPartitionsToTxn, ErrorCode.ConcurrentTransactions);
        kafka.FailNext(BundledMock.Produce, ErrorCode.NotLeaderForPartition);
        kafka.FailNext(BundledMock.EndTxn, ErrorCode.NotCoordinatorForGroup);

        await sink.CommitAsync("n=1", (stream.Topic(), "k", "1"));
        Assert.Equal(["1"], (await MockKafka.ReadAsync(kafka.Address, stream.Topic())).Select(r => r.Value));
    }

    [Fact]
    public async Task Missing_permissions_are_named_when_the_sink_opens()
    {
        using var kafka = new BundledMock();
        var stream = NewStream(kafka.Address);
        string state = KafkaNames.StateTopic(stream.TopicPrefix);

        await stream.Sink().OnceAsync("n=1");
        kafka.FailNext(BundledMock.InitProducerId, ErrorCode.TransactionalIdAuthorizationFailed);
        await stream.Sink().OnceAsync().FailsAsync(StreamReasons.DestinationRefused, $"transactional id 'redoubt-{stream.TopicPrefix}'");
        kafka.FailNextFetch(state, ErrorCode.TopicAuthorizationFailed);
        await stream.Sink().OnceAsync().FailsAsync(StreamReasons.DestinationRefused, $"read topic '{state}'");
        kafka.FailTopic(state, ErrorCode.TopicAuthorizationFailed);
        await stream.Sink().OnceAsync().FailsAsync(StreamReasons.DestinationRefused, $"describe topic '{state}'");
    }

    [Fact]
    public async Task Topics_are_created_with_their_settings_where_the_broker_has_admin_requests()
    {
        await using var front = new KafkaFront();
        var stream = NewStream(front.Address);
        stream = stream with { Kafka = stream.Kafka! with { Partitions = 7 } };
        string state = KafkaNames.StateTopic(stream.TopicPrefix);

        await stream.Sink().OnceAsync("n=1", (stream.Topic(), "k", "1"));
        Assert.Equal((1, "compact"), front.Created[state]);
        Assert.Equal((7, "delete"), front.Created[stream.Topic()]);

        front.CreateError = ErrorCode.TopicAuthorizationFailed;
        await stream.Sink().OnceAsync("n=2", (stream.Topic("u"), "k", "1")).FailsAsync(StreamReasons.DestinationRefused, stream.Topic("u"));
        await NewStream(front.Address).Sink().OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "cleanup.policy=compact");

        front.Created[state] = (1, "delete");
        await stream.Sink().OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "cleanup.policy 'delete'");
        front.DescribeError = ErrorCode.TopicAuthorizationFailed;
        Assert.Equal("n=1", await stream.Sink().OnceAsync());
    }

    [Fact]
    public async Task Limit_of_a_topic_is_set_when_it_is_created_and_raised_when_it_rejects_an_event()
    {
        await using var front = new KafkaFront();
        var stream = NewStream(front.Address);
        string topic = stream.Topic();
        await stream.Sink().OnceAsync("n=1", (topic, "k", "1"));
        Assert.Equal("1049600", front.Limits[topic]);

        await using var sink = (stream with { Kafka = stream.Kafka! with { MaxEventBytes = 2_000_000 } }).Sink();
        await sink.OpenAsync();
        front.Mock.FailNext(BundledMock.Produce, ErrorCode.MsgSizeTooLarge);
        await sink.CommitAsync("n=2", (topic, "k", "2")).FailsAsync(StreamReasons.DestinationUnavailable, "has raised");
        Assert.Equal("2001024", front.Limits[topic]);
    }

    [Fact]
    public async Task Mock_that_creates_topics_when_asked_about_them_takes_a_snapshot()
    {
        await using var kafka = await MockKafka.StartAsync();
        var stream = NewStream(kafka.Address);
        await using var sink = stream.Sink();
        await sink.OpenAsync();
        Assert.Null(await sink.ObstacleAsync([(stream.Topic(), TopicUse.FirstSnapshot)], CancellationToken.None));
    }

    [Fact]
    public async Task Topics_are_checked_for_a_snapshot_without_being_created()
    {
        await using var front = new KafkaFront();
        var stream = NewStream(front.Address);
        await using var sink = stream.Sink();
        await sink.OpenAsync();
        await sink.RequireAsync(stream.Topic("a.b"), TopicUse.FirstSnapshot);
        await sink.RequireAsync(stream.Topic("a_b"), TopicUse.FirstSnapshot);
        await sink.RequireAsync(KafkaNames.StateTopic(stream.TopicPrefix), TopicUse.FirstSnapshot)
            .FailsAsync(StreamReasons.DestinationRefused, "has not written");
        await sink.CommitAsync("n=1", (stream.Topic("a_b"), "k", "1"));

        await sink.RequireAsync(stream.Topic("a.b"), TopicUse.FirstSnapshot)
            .FailsAsync(StreamReasons.DestinationRefused, stream.Topic("a_b"));
    }

    [Fact]
    public async Task Markers_that_take_longer_than_the_timeout_are_read_to_the_end_before_anybody_is_fenced()
    {
        await using var front = new KafkaFront();
        var stream = NewStream(front.Address);
        string state = KafkaNames.StateTopic(stream.TopicPrefix);
        await stream.Sink().OnceAsync();

        // A fetch has at most 1 MiB of a partition, so these take seven.
        await front.AppendMarkersAsync(state, 7, 600_000);
        await stream.Sink().OnceAsync("n=1");
        var (time, timeout) = (new WatchedTime(), TimeSpan.FromMinutes(5));
        int fetches = 0;
        front.BeforeFetch = stop => Interlocked.Increment(ref fetches) <= 7 ? time.AdvanceAsync(timeout / 5, stop) : Task.CompletedTask;
        front.Mock.FailNext(BundledMock.InitProducerId, ErrorCode.TransactionalIdAuthorizationFailed);

        var stranger = stream with { Id = Guid.NewGuid() };
        var settings = new KafkaSettings(stranger, null) { Timeout = timeout, Time = time };
        await new KafkaSink(stranger, () => new KafkaClient(settings, NullLogger.Instance), NullLogger.Instance).OnceAsync()
            .FailsAsync(StreamReasons.DestinationRefused, "another stream");
        Assert.True(time.GetElapsedTime(0) > timeout, "the markers took less than the timeout");
    }

    [Fact]
    public async Task Controller_without_admin_requests_creates_topics_on_first_use()
    {
        await using var front = new KafkaFront { HasAdminRequests = false };
        var stream = NewStream(front.Address);

        await stream.Sink().OnceAsync("n=1", (stream.Topic(), "k", "1"));
        Assert.Equal(["1"], (await MockKafka.ReadAsync(front.Address, stream.Topic())).Select(r => r.Value));
    }
}
