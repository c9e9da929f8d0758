using Microsoft.Extensions.Logging;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using static Redoubt.Streaming.Tests.Sinks.SinkData;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>How a stream creates, checks and adjusts its topics, on the model of Kafka.</summary>
public sealed class KafkaTopicTests
{
    private const int Limit = KafkaTarget.DefaultMaxEventBytes;

    private readonly KafkaModel _kafka = new();
    private readonly StreamDefinition _stream = NewStream();

    private string Topic => _stream.Topic("order_line");

    private string Twin => _stream.Topic("order.line");

    private string StateTopic => KafkaNames.StateTopic(_stream.TopicPrefix);

    [Theory]
    [InlineData(Limit)]
    [InlineData(8 * Limit)]
    public async Task New_topic_takes_an_event_of_exactly_the_limit(int limit)
    {
        _kafka.AllowsAlterConfigs = false;
        await _kafka.Sink(With(limit)).OnceAsync("n=1", Event(limit));
        await _kafka.Sink(With(limit)).OnceAsync("n=2", Event(limit + 1)).FailsAsync(StreamReasons.EventTooLarge, "raise that limit");
        Assert.Single(_kafka.Committed(Topic));
    }

    [Theory]
    [InlineData(Limit)]
    [InlineData(2 * Limit)]
    public async Task Existing_topic_is_raised_to_the_limit_when_an_event_needs_it(int limit)
    {
        _kafka.SetTopic(Topic, 1);
        await _kafka.Sink(With(limit)).OnceAsync("n=1", Event(100));
        Assert.DoesNotContain(TopicSettings.MaxMessageBytesName, _kafka.SettingsOf(Topic).Keys);

        _kafka.AllowsAlterConfigs = false;
        await _kafka.Sink(With(limit)).OnceAsync("n=2", Event(limit)).FailsAsync(StreamReasons.EventTooLarge, $"to {limit + 1024}");
        _kafka.AllowsAlterConfigs = true;
        await _kafka.Sink(With(limit)).OnceAsync("n=2", Event(limit)).FailsAsync(StreamReasons.DestinationUnavailable, "has raised");
        Assert.Equal("n=1", await _kafka.Sink(With(limit)).OnceAsync("n=2", Event(limit)));
        Assert.Equal(2, _kafka.Committed(Topic).Count);
    }

    [Fact]
    public async Task New_topic_takes_no_less_than_the_brokers_default()
    {
        (_kafka.MaxMessageBytes, _kafka.AllowsAlterConfigs) = (4 * Limit, false);
        await _kafka.Sink(_stream).OnceAsync("n=1", Event(100));
        await _kafka.Sink(With(3 * Limit)).OnceAsync("n=2", Event(3 * Limit));
        Assert.Equal(2, _kafka.Committed(Topic).Count);
    }

    [Theory]
    [InlineData(5, 6)]
    [InlineData(3, 3)]
    public async Task New_topic_waits_for_as_many_replicas_as_the_state_topic_has(int replicas, int brokers)
    {
        _kafka.Brokers = replicas;
        await _kafka.Sink(With(replicas: replicas)).OnceAsync("n=1");
        _kafka.Brokers = replicas - 1;
        await _kafka.Sink(_stream).OnceAsync("n=2", Event(100)).FailsAsync(StreamReasons.DestinationUnavailable, $"{replicas} replicas");
        Assert.Equal([StateTopic], _kafka.Topics);

        _kafka.Brokers = brokers;
        await _kafka.Sink(_stream).OnceAsync("n=2", Event(100));
        Assert.Equal(replicas, _kafka.ReplicasOf(Topic));
    }

    [Fact]
    public async Task Segments_that_are_smaller_than_an_event_are_named()
    {
        await _kafka.Sink(With(4 * Limit)).OnceAsync("n=1", Event(100));
        _kafka.SettingsOf(Topic)[TopicSettings.SegmentBytesName] = $"{Limit}";
        await _kafka.Sink(With(4 * Limit)).OnceAsync("n=2", Event(2 * Limit)).FailsAsync(StreamReasons.EventTooLarge, "segment.bytes");
    }

    [Theory]
    [InlineData(1, null, 1, "has one replica")]
    [InlineData(2, null, 2, null)]
    [InlineData(5, null, 3, null)]
    [InlineData(5, 4, 4, null)]
    [InlineData(5, 1, 1, null)]
    public async Task Topics_get_three_replicas_if_there_are_brokers_for_them(int brokers, int? chosen, int expected, string? warning)
    {
        var log = new Warnings();
        _kafka.Brokers = brokers;
        await _kafka.Sink(With(replicas: chosen), log).OnceAsync("n=1", Event(100));

        Assert.Equal([expected, expected], _kafka.Topics.Select(_kafka.ReplicasOf));
        Assert.Equal("3600000", _kafka.SettingsOf(StateTopic)["delete.retention.ms"]);
        Assert.Equal(warning is null ? [] : [true], log.Lines.Select(line => line.Contains(warning!, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Chosen_replication_factor_is_never_lowered_or_ignored()
    {
        await _kafka.Sink(With(replicas: 3)).OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "lower its replication factor");
        Assert.Empty(_kafka.Topics);

        var log = new Warnings();
        await _kafka.Sink(_stream).OnceAsync("n=1", Event(100));
        await _kafka.Sink(With(replicas: 3), log).OnceAsync("n=2", Event(100));
        Assert.Equal(2, log.Lines.Count(line => line.Contains("apply only to new topics", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Policy_of_the_brokers_gets_their_defaults_but_never_a_state_topic_without_compaction()
    {
        _kafka.Brokers = 3;
        _kafka.Allows = topic => topic.Settings.Count == 0;
        await _kafka.Sink(_stream).OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "against the policy", "cleanup.policy=compact");

        _kafka.Allows = topic => topic.Replicas is null && topic.Settings.All(setting => setting.Key == TopicSettings.CleanupPolicyName);
        await _kafka.Sink(_stream).OnceAsync("n=1", Event(100));
        Assert.Equal("compact", Assert.Single(_kafka.SettingsOf(StateTopic)).Value);
        Assert.Single(_kafka.Committed(Topic));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Topic_that_differs_only_in_dots_is_named_before_a_snapshot_and_the_sink_goes_on(bool isHidden)
    {
        _kafka.SetTopic(Twin, 1);
        _kafka.Hidden.UnionWith(isHidden ? [Twin] : []);
        await using var sink = _kafka.Sink(_stream);
        await sink.OpenAsync();
        foreach (var use in Enum.GetValues<TopicUse>())
        {
            await sink.RequireAsync(Topic, use).FailsAsync(StreamReasons.DestinationRefused, Topic, Twin);
        }

        _kafka.DeleteTopic(Twin);
        await sink.RequireAsync(Topic, TopicUse.FirstSnapshot);
        Assert.Equal([StateTopic], _kafka.Topics);

        _kafka.SetTopic(Twin, 1);
        await sink.CommitAsync("n=1", Event(100)).FailsAsync(StreamReasons.DestinationRefused, Twin, "leave the table out");
    }

    [Fact]
    public async Task Prefix_that_differs_only_in_dots_is_refused()
    {
        await _kafka.Sink(_stream with { TopicPrefix = "a.b" }).OnceAsync("n=1");
        await _kafka.Sink(_stream with { TopicPrefix = "a_b" }).OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "choose a prefix");
    }

    [Fact]
    public async Task First_snapshot_does_not_go_behind_foreign_records_unless_stale_rows_are_accepted()
    {
        await _kafka.Sink(_stream with { Id = Guid.NewGuid() }).OnceAsync("n=1", Event(100));
        _kafka.DeleteTopic(StateTopic);
        await using var sink = _kafka.Sink(_stream);
        await sink.OpenAsync();
        await sink.RequireAsync(Topic, TopicUse.FirstSnapshot).FailsAsync(StreamReasons.DestinationRefused, "has not written");
        await sink.RequireAsync(Topic, TopicUse.NewSnapshot);

        await using var tolerant = _kafka.Sink(_stream with { SkipTruncates = true });
        await tolerant.OpenAsync();
        await tolerant.RequireAsync(Topic, TopicUse.FirstSnapshot);
    }

    [Fact]
    public async Task Deleted_topic_is_created_again_for_a_new_snapshot_only()
    {
        await using (var sink = _kafka.Sink(_stream))
        {
            await sink.OpenAsync();
            await sink.CommitAsync("n=1", Event(100));
            _kafka.DeleteTopic(Topic);
            await sink.RequireAsync(Topic, TopicUse.NewSnapshot);
            await sink.CommitAsync("n=2", Event(200));
            Assert.Equal(199, Assert.Single(_kafka.Committed(Topic)).Value!.Length);

            _kafka.DeleteTopic(Topic);
            await sink.RequireAsync(Topic, TopicUse.ResumedSnapshot);
            await sink.CommitAsync("n=3", Event(100)).FailsAsync(StreamReasons.PositionLost, Topic);
        }

        Assert.Equal("n=2", await _kafka.Sink(_stream).OnceAsync());
    }

    private (string, string?, string?) Event(int bytes) => (Topic, "k", new string('x', bytes - 1));

    private StreamDefinition With(int? limit = null, int? replicas = null) =>
        _stream with { Kafka = _stream.Kafka! with { MaxEventBytes = limit, ReplicationFactor = replicas } };

    private sealed class Warnings : ILogger
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));
    }
}
