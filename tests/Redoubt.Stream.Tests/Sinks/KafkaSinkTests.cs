using System.Globalization;
using System.Text;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using static Redoubt.Streaming.Tests.Sinks.SinkData;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>The Kafka sink's logic, on a model that aborts and fences.</summary>
public sealed class KafkaSinkTests
{
    private readonly KafkaModel _kafka = new();
    private readonly StreamDefinition _stream = NewStream();

    /// <summary>From <c>UtilsTest.testMurmur2</c> of Apache Kafka.</summary>
    internal static Dictionary<string, int> JavaHashes { get; } = new()
    {
        ["21"] = -973932308,
        ["foobar"] = -790332482,
        ["a-little-bit-long-string"] = -985981536,
        ["a-little-bit-longer-string"] = -1486304829,
        ["lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8"] = -58897971,
        ["abc"] = 479470107,
    };

    private string Topic => _stream.Topic();

    private string StateTopic => KafkaNames.StateTopic(_stream.TopicPrefix);

    [Fact]
    public void Keys_hash_as_in_Java() => Assert.All(JavaHashes, c => Assert.Equal(c.Value, Murmur2.Hash(Encoding.UTF8.GetBytes(c.Key))));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Two_kills_at_any_steps_lose_nothing_and_repeat_only_where_aborted_records_show(bool showsAborted)
    {
        string[] expected = ["1a", "1b", "2a", "2b", "3a", "3b"];
        var killed = new HashSet<ModelStep>();
        foreach (var fault in new[] { ModelFault.Before, ModelFault.After })
        {
            for (int first = 1, calls = 1; first <= calls; first++)
            {
                for (int gap = 1; gap <= 30; gap++)
                {
                    calls = 0;
                    var kafka = new KafkaModel { ShowsAborted = showsAborted };
                    kafka.Fault = step =>
                    {
                        bool kills = ++calls == first || calls == first + gap;
                        killed.UnionWith(kills ? [step] : []);
                        return kills ? fault : ModelFault.None;
                    };
                    await RunToTheEndAsync(kafka, compacts: gap % 2 == 0);

                    var values = kafka.Committed(_stream.Topic("a")).Concat(kafka.Committed(_stream.Topic("b"))).Select(r => r.Value);
                    Assert.Equal(expected, (showsAborted ? values.Distinct() : values).Order(StringComparer.Ordinal));
                }
            }
        }

        Assert.Equal(Enum.GetValues<ModelStep>().Except([ModelStep.Abort]), killed.Order());
    }

    [Fact]
    public async Task Commit_of_the_predecessor_just_before_the_fence_is_read()
    {
        await using var old = _kafka.Sink(_stream);
        await old.OpenAsync();
        await old.CommitAsync("n=1");
        _kafka.Fault = step =>
        {
            if (step == ModelStep.Init)
            {
                old.CommitAsync("n=2", (Topic, "k", "2")).GetAwaiter().GetResult();
            }

            return ModelFault.None;
        };

        Assert.Equal("n=2", await _kafka.Sink(_stream).OnceAsync());
        await old.CommitAsync("n=3", (Topic, "k", "3")).FailsAsync(StreamReasons.DestinationUnavailable, "fenced");
        Assert.Equal(["2"], _kafka.Committed(Topic).Select(r => r.Value));
    }

    [Fact]
    public async Task Replaced_pod_does_not_fence_its_successor()
    {
        await using var old = _kafka.Sink(_stream, generation: 1);
        await old.OpenAsync();
        await using var successor = _kafka.Sink(_stream, generation: 2);
        await successor.OpenAsync();
        await old.CommitAsync("n=old").FailsAsync(StreamReasons.DestinationUnavailable, "fenced");

        for (int n = 0; n < 3; n++)
        {
            var stop = await Assert.ThrowsAsync<StreamException>(() => _kafka.Sink(_stream, generation: 1).OnceAsync("n=old"));
            Assert.Equal((StreamReasons.Superseded, false, 2L), (stop.Reason, stop.IsTransient, stop.SupersededBy));
            await successor.CommitAsync($"n={n}");
            _kafka.Compact(StateTopic);
        }

        Assert.Equal("n=2", await _kafka.Sink(_stream, generation: 2).OnceAsync());
    }

    [Fact]
    public async Task Replaced_pod_that_looks_just_before_its_successor_opens_fences_it_once_and_commits_nothing()
    {
        bool isFirst = true;
        _kafka.Fault = step =>
        {
            if (step == ModelStep.Init && isFirst)
            {
                isFirst = false;
                _kafka.Sink(_stream, generation: 2).OnceAsync("n=new").GetAwaiter().GetResult();
            }

            return ModelFault.None;
        };

        await _kafka.Sink(_stream, generation: 1).OnceAsync("n=old").FailsAsync(StreamReasons.Superseded);
        Assert.Equal("n=new", await _kafka.Sink(_stream, generation: 2).OnceAsync());
    }

    [Fact]
    public async Task Generation_of_a_stream_that_never_committed_binds_no_other()
    {
        await _kafka.Sink(_stream with { Id = Guid.NewGuid() }, generation: 9).OnceAsync();
        Assert.Equal("", await _kafka.Sink(_stream, generation: 1).OnceAsync("n=1"));
        Assert.Equal("n=1", await _kafka.Sink(_stream).OnceAsync());
    }

    [Fact]
    public async Task Of_two_new_streams_with_one_prefix_only_one_commits()
    {
        await using var loser = _kafka.Sink(_stream);
        await loser.OpenAsync();
        await _kafka.Sink(_stream with { Id = Guid.NewGuid() }).OnceAsync("n=1", (Topic, "k", "winner"));

        await loser.CommitAsync("n=1", (Topic, "k", "loser")).FailsAsync(StreamReasons.DestinationUnavailable);
        await _kafka.Sink(_stream).OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "another stream");
        Assert.Equal(["winner"], _kafka.Committed(Topic).Select(r => r.Value));
    }

    [Fact]
    public async Task State_records_of_format_1_keep_their_form()
    {
        await _kafka.Sink(_stream).OnceAsync("position=1 gone=", ("p.t", "k", "1"));

        Assert.Equal(
            [("commit", $"1 {_stream.Id} 2006120001"), ("partitions.p.t", "4"), ("state.gone", null), ("state.position", "1")],
            _kafka.Committed(StateTopic).Skip(1).Select(r => (r.Key, r.Value)).OrderBy(r => r.Key, StringComparer.Ordinal));
        var later = new KafkaState(StateTopic, _stream.Id);
        later.Fold("commit", Encoding.UTF8.GetBytes($"2 {_stream.Id} 0"));
        await Task.Run(later.CheckOwner).FailsAsync(StreamReasons.DestinationRefused, "format");
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact,delete")]
    public async Task State_topic_that_expires_records_is_refused(string policy)
    {
        _kafka.SetTopic(StateTopic, 1, policy);
        await _kafka.Sink(_stream).OnceAsync().FailsAsync(StreamReasons.DestinationRefused, StateTopic, $"'{policy}'");
    }

    [Fact]
    public async Task Without_compaction_old_keys_are_renewed_and_their_loss_is_noticed()
    {
        _kafka.SetTopic(StateTopic, 4, cleanupPolicy: null);
        string padding = new('x', 100_000);
        await using var sink = _kafka.Sink(_stream);
        await sink.OpenAsync();
        await sink.CommitAsync("tables=t");
        for (int i = 0; i < 50; i++)
        {
            await sink.CommitAsync($"n={padding}");
        }

        _kafka.Retain(StateTopic, 30);
        Assert.Equal($"n={padding} tables=t", await _kafka.Sink(_stream).OnceAsync());
        _kafka.Retain(StateTopic, 3);
        await _kafka.Sink(_stream).OnceAsync().FailsAsync(StreamReasons.PositionLost, StateTopic);
        _kafka.DeleteTopic(StateTopic);
        await sink.CommitAsync("").FailsAsync(StreamReasons.PositionLost, "deleted");
    }

    [Fact]
    public async Task Added_partitions_move_no_key_until_the_stream_asks_for_them()
    {
        var events = JavaHashes.Keys.Select(key => (Topic, (string?)key, (string?)"v")).Append((Topic, null, "v")).ToList();
        IEnumerable<int> Spread(int partitions) => JavaHashes.Values.Select(hash => (hash & int.MaxValue) % partitions).Append(0);
        StreamDefinition With(int? partitions) => _stream with { Kafka = _stream.Kafka! with { Partitions = partitions } };

        await _kafka.Sink(With(3)).OnceAsync("n=1", events);
        _kafka.SetTopic(Topic, 7);
        await _kafka.Sink(With(3)).OnceAsync("n=2", events);
        await _kafka.Sink(With(null)).OnceAsync("n=3", events);
        await _kafka.Sink(With(7)).OnceAsync("n=4", events);
        await _kafka.Sink(With(null)).OnceAsync("n=5", events);

        Assert.Equal(
            [.. Spread(3), .. Spread(3), .. Spread(3), .. Spread(7), .. Spread(7)], _kafka.Committed(Topic).Select(r => r.Partition));
    }

    [Fact]
    public async Task Deleted_topic_stops_the_stream_until_somebody_creates_it()
    {
        await _kafka.Sink(_stream).OnceAsync("n=1", (Topic, "k", "1"));
        _kafka.DeleteTopic(Topic);
        await _kafka.Sink(_stream).OnceAsync("n=2", (Topic, "k", "2")).FailsAsync(StreamReasons.PositionLost, Topic, "4 partitions");
        _kafka.SetTopic(Topic, 2);
        await _kafka.Sink(_stream).OnceAsync("n=2", (Topic, "k", "2")).FailsAsync(StreamReasons.PositionLost, Topic);

        _kafka.SetTopic(Topic, 4);
        Assert.Equal("n=1", await _kafka.Sink(_stream).OnceAsync("n=2", (Topic, "k", "2")));
    }

    [Theory]
    [InlineData(1000, int.MaxValue)]
    [InlineData(5000, 1000)]
    public async Task Event_too_large_for_the_stream_or_the_broker_is_named_and_nothing_is_committed(int streamLimit, int brokerLimit)
    {
        (_kafka.MaxMessageBytes, _kafka.AllowsAlterConfigs) = (brokerLimit, false);
        _kafka.SetTopic(Topic, 4);
        string key = $$$"""{"schema":{"name":"{{{new string('s', 200)}}}"},"payload":{"id":42}}""";
        var stream = _stream with { Kafka = _stream.Kafka! with { MaxEventBytes = streamLimit } };

        await _kafka.Sink(stream).OnceAsync("n=1", (Topic, "k", "small"), (Topic, key, new string('x', 1000)))
            .FailsAsync(StreamReasons.EventTooLarge, Topic, """key '{"id":42}'""");
        Assert.Equal(0, _kafka.OpenTransactions);
        Assert.Empty(_kafka.Committed(Topic));
        Assert.Equal("", await _kafka.Sink(stream).OnceAsync());
    }

    [Fact]
    public async Task Event_without_a_key_for_a_compacted_topic_says_what_to_do()
    {
        _kafka.SetTopic(Topic, 1, "compact");
        await _kafka.Sink(_stream).OnceAsync("n=1", (Topic, null, "truncate"))
            .FailsAsync(StreamReasons.DestinationRefused, "without a key");
    }

    /// <summary>Commits three batches as the stream does: after each failure it goes on from the state of a new sink.</summary>
    private async Task RunToTheEndAsync(KafkaModel kafka, bool compacts)
    {
        for (int attempt = 0; ; attempt++)
        {
            await using var sink = kafka.Sink(_stream);
            try
            {
                string found = await sink.OpenAsync();
                for (int n = found.Length == 0 ? 1 : int.Parse(found["n=".Length..], CultureInfo.InvariantCulture) + 1; n <= 3; n++)
                {
                    await sink.CommitAsync($"n={n}", (_stream.Topic("a"), "k", $"{n}a"), (_stream.Topic("b"), "k", $"{n}b"));
                }

                return;
            }
            catch (StreamException e) when (e.IsTransient && attempt < 2)
            {
                if (compacts && kafka.Topics.Contains(StateTopic))
                {
                    kafka.Compact(StateTopic);
                }
            }
        }
    }
}
