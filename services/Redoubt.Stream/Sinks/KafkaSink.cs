using System.Text;
using System.Text.Json;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;

namespace Redoubt.Streaming.Sinks;

/// <summary>Commits a batch of events and the stream's state in one Kafka transaction (decision 0149).</summary>
/// <param name="definition">A stream with <see cref="StreamDefinition.Kafka"/>.</param>
/// <param name="connect">Called once, when the sink is opened.</param>
/// <param name="logger">Is told about topics.</param>
internal sealed class KafkaSink(StreamDefinition definition, Func<IKafkaClient> connect, ILogger logger) : BlockingSink
{
    private readonly KafkaState _state = new(KafkaNames.StateTopic(definition.TopicPrefix), definition.Id);
    private readonly Dictionary<string, int> _partitions = new(StringComparer.Ordinal);
    private readonly int _maxEventBytes = KafkaSettings.MaxEventBytesOf(definition);
    private IKafkaClient? _client;
    private bool _isInTransaction;

    private IKafkaClient Client => _client ?? throw new InvalidOperationException("The sink is not open.");

    protected override IReadOnlyDictionary<string, byte[]> Open(CancellationToken cancellationToken)
    {
        KafkaNames.CheckTopic(_state.Topic);
        _client = connect();
        PrepareStateTopic(cancellationToken);

        // This first look only keeps a stream with somebody else's prefix from fencing that stream.
        while (Client.Read(_state.Topic, wait: false, cancellationToken) is var (key, value))
        {
            _state.Fold(key, value);
        }

        _state.CheckOwner();
        Client.InitTransactions(cancellationToken);

        // The end of the topic is a record of our own. No offset would do: the predecessor's last transaction can be committed while its
        // marker is still on the way, and markers, aborted records and compaction leave offsets that no record has.
        byte[] mark = Encoding.UTF8.GetBytes(Guid.NewGuid().ToString());
        Transact(new EventBatch(), [new(KafkaState.OpenedKey, mark)], cancellationToken);
        while (Client.Read(_state.Topic, wait: true, cancellationToken) is var (key, value) && !value.AsSpan().SequenceEqual(mark))
        {
            _state.Fold(key, value);
        }

        Client.EndReading();
        return _state.Complete();
    }

    protected override void Commit(EventBatch batch, IReadOnlyDictionary<string, byte[]> state, CancellationToken cancellationToken)
    {
        if (batch.Events.Count == 0 && state.Count == 0)
        {
            _ = Client.PartitionsOf(_state.Topic, cancellationToken) ?? throw _state.Lost("was deleted");
            return;
        }

        string? topic = null;
        foreach (var item in batch.Events)
        {
            if (SizeOf(item) > _maxEventBytes)
            {
                throw new StreamException(
                    StreamReasons.EventTooLarge,
                    $"The event {Describe(batch, item)} is over the stream's limit of {_maxEventBytes} bytes: "
                    + "raise that limit and the topic's max.message.bytes.");
            }

            if (!ReferenceEquals(topic, item.Topic) && !_partitions.ContainsKey(topic = item.Topic))
            {
                _partitions[topic] = PrepareTopic(topic, cancellationToken);
            }
        }

        Transact(batch, _state.RecordsOf(state), cancellationToken);
    }

    protected override void Close()
    {
        if (_isInTransaction)
        {
            Client.Abort();
        }

        _client?.Dispose();
    }

    private static int SizeOf(BatchedEvent item) => item.KeyLength + item.ValueLength;

    private static string Describe(EventBatch batch, BatchedEvent item) =>
        $"of {SizeOf(item)} bytes for topic '{item.Topic}' with {(item.KeyLength == 0 ? "no key" : "key " + KeyText(batch.KeyOf(item)))}";

    /// <summary>The key without its schema, which would fill the message.</summary>
    private static string KeyText(ReadOnlyMemory<byte> key)
    {
        try
        {
            using var json = JsonDocument.Parse(key);
            if (json.RootElement is { ValueKind: JsonValueKind.Object } root
                && root.TryGetProperty("schema", out var schema) && schema.ValueKind == JsonValueKind.Object
                && root.TryGetProperty("payload", out var payload))
            {
                return UserText.Quote(payload.GetRawText());
            }
        }
        catch (JsonException)
        {
            // Shown as it is.
        }

        return UserText.Quote(Encoding.UTF8.GetString(key.Span));
    }

    private void Transact(EventBatch batch, List<KeyValuePair<string, byte[]>> state, CancellationToken cancellationToken)
    {
        try
        {
            _isInTransaction = true;
            Client.Begin();
            foreach (var item in batch.Events)
            {
                int partition = PartitionOf(batch, item);
                Client.Produce(item.Topic, partition, batch.KeyOf(item).Span, batch.ValueOf(item).Span, item.Position, cancellationToken);
            }

            // Where aborted records stay visible, as in librdkafka's mock, a position must never be ahead of its events.
            Client.Flush(cancellationToken);
            foreach (var (key, value) in state)
            {
                Client.Produce(_state.Topic, 0, Encoding.UTF8.GetBytes(key), value, null, cancellationToken);
            }

            Client.Flush(cancellationToken);
            Client.Commit(cancellationToken);
            _isInTransaction = false;
        }
        catch (RecordsRejectedException e)
        {
            throw Explain(e, batch);
        }
    }

    private int PartitionOf(EventBatch batch, in BatchedEvent item) => Murmur2.PartitionOf(batch.KeyOf(item).Span, _partitions[item.Topic]);

    private StreamException Explain(RecordsRejectedException rejected, EventBatch batch)
    {
        var suspects = batch.Events.Where(e => e.Topic == rejected.Topic && PartitionOf(batch, e) == rejected.Partition).ToList();
        if (rejected.IsTooLarge && suspects.Count > 0)
        {
            var largest = suspects.MaxBy(SizeOf);
            return new StreamException(
                StreamReasons.EventTooLarge,
                $"Kafka rejects the event {Describe(batch, largest)}, or the record batch that holds it, as too large: "
                + $"raise the topic's max.message.bytes to {(long)_maxEventBytes + KafkaSettings.FramingBytes}.",
                rejected);
        }

        string advice = rejected.IsTooLarge ? "raise its max.message.bytes"
            : suspects.Any(e => e.KeyLength == 0) ? "a compacted topic takes no event without a key, so set its cleanup.policy to delete"
            : "see the broker's log";
        return new StreamException(
            StreamReasons.DestinationRefused,
            $"Kafka rejects records for topic '{rejected.Topic}' ({rejected.Message}): {advice}.",
            rejected);
    }

    private void PrepareStateTopic(CancellationToken cancellationToken)
    {
        if (Client.PartitionsOf(_state.Topic, cancellationToken) is null)
        {
            int made = Client.CreateTopic(_state.Topic, 1, compacted: true, cancellationToken);
            logger.CreatedTopic(_state.Topic, made);
        }

        string? policy = Client.CleanupPolicyOf(_state.Topic, cancellationToken);
        if (policy is null)
        {
            logger.CompactionUnverified(_state.Topic);
        }
        else if (policy.Trim() != "compact")
        {
            throw new StreamException(
                StreamReasons.DestinationRefused,
                $"The state topic '{_state.Topic}' has cleanup.policy {UserText.Quote(policy)}, which would delete the position: "
                + "set it to 'compact'.");
        }
    }

    /// <returns>The number of partitions that the topic's keys are spread over.</returns>
    private int PrepareTopic(string topic, CancellationToken cancellationToken)
    {
        KafkaNames.CheckTopic(topic);
        int? wanted = definition.Kafka!.Partitions;
        int? found = Client.PartitionsOf(topic, cancellationToken);
        if (_state.PartitionsOf(topic) is { } used && (found is null || found != wanted || found == used))
        {
            if (found is null || found < used)
            {
                throw new StreamException(
                    StreamReasons.PositionLost,
                    $"The topic '{topic}' was deleted with its events: create the stream again with another prefix, "
                    + $"or create the topic with {Plural.Of(used, "partition")} to go on without them.");
            }

            if (found > used)
            {
                logger.PartitionsAdded(topic, found.Value, used);
            }

            return used;
        }

        int count = found ?? Client.CreateTopic(topic, wanted, compacted: false, cancellationToken);
        if (found is null)
        {
            logger.CreatedTopic(topic, count);
        }

        if (wanted is not null && count != wanted)
        {
            logger.PartitionsDiffer(topic, count, wanted.Value);
        }

        _state.SetPartitions(topic, count);
        return count;
    }
}
