using System.Text;
using System.Text.Json;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;

namespace Redoubt.Streaming.Sinks;

/// <summary>Commits a batch of events and the stream's state in one Kafka transaction (decision 0149).</summary>
/// <param name="definition">A stream with <see cref="StreamDefinition.Kafka"/>.</param>
/// <param name="connect">Called once, when the sink is opened.</param>
/// <param name="generation">The number of the process's pod; null: the sink fences whoever has the topic.</param>
internal sealed class KafkaSink(StreamDefinition definition, Func<IKafkaClient> connect, ILogger logger, long? generation = null)
    : BlockingSink
{
    private readonly KafkaState _state = new(KafkaNames.StateTopic(definition.TopicPrefix), definition.Id);
    private readonly Dictionary<string, int> _partitions = new(StringComparer.Ordinal);
    private readonly int _maxEventBytes = KafkaSettings.MaxEventBytesOf(definition);
    private IKafkaClient? _client;
    private bool _isInTransaction;

    private IKafkaClient Client => _client ?? throw new InvalidOperationException("The sink is not open.");

    private StreamTopics Topics => field ??= new StreamTopics(definition, Client.Topics, _state, logger);

    protected override IReadOnlyDictionary<string, byte[]> Open(CancellationToken cancellationToken)
    {
        KafkaNames.CheckTopic(_state.Topic);
        _client = connect();
        Topics.PrepareState(cancellationToken);

        // This first look only keeps a stream with somebody else's prefix, or a pod that was replaced, from fencing the owner.
        while (Client.Read(_state.Topic, wait: false, cancellationToken) is var (key, value))
        {
            _state.Fold(key, value);
        }

        _state.CheckOwner();
        _state.CheckGeneration(generation);
        Client.InitTransactions(cancellationToken);

        // The end of the topic is a record of our own. No offset would do: the predecessor's last transaction can be committed while its
        // marker is still on the way, and markers, aborted records and compaction leave offsets that no record has.
        byte[] mark = Encoding.UTF8.GetBytes(Guid.NewGuid().ToString());
        KeyValuePair<string, byte[]>[] claim = generation is { } own ? [_state.RecordOf(own)] : [];
        Transact(new EventBatch(), [.. claim, new(KafkaState.OpenedKey, mark)], cancellationToken);
        while (Client.Read(_state.Topic, wait: true, cancellationToken) is var (key, value) && !value.AsSpan().SequenceEqual(mark))
        {
            _state.Fold(key, value);
        }

        Client.EndReading();
        _state.CheckGeneration(generation);
        return _state.Complete();
    }

    protected override StreamException? Obstacle(IReadOnlyList<(string Topic, TopicUse Use)> topics, CancellationToken cancellationToken)
    {
        foreach (var (topic, _) in topics)
        {
            _partitions.Remove(topic);
        }

        return Topics.Obstacle(topics, cancellationToken);
    }

    protected override void Commit(EventBatch batch, IReadOnlyDictionary<string, byte[]> state, CancellationToken cancellationToken)
    {
        if (batch.Count == 0 && state.Count == 0)
        {
            _ = Client.Topics.LayoutOf(_state.Topic, cancellationToken) ?? throw _state.Lost("was deleted");
            return;
        }

        string? topic = null;
        foreach (var item in batch.Events)
        {
            if (SizeOf(item) > _maxEventBytes)
            {
                throw new StreamException(
                    StreamReasons.EventTooLarge,
                    $"The event {Describe(batch, item)} is over the stream's limit of {_maxEventBytes} bytes: raise that limit.")
                    .In(item.Topic);
            }

            if (!ReferenceEquals(topic, item.Topic) && !_partitions.ContainsKey(topic = item.Topic))
            {
                _partitions[topic] = Topics.Prepare(topic, cancellationToken);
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
            // A key that is not JSON is shown as it is.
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
            throw Explain(e, batch, cancellationToken);
        }
    }

    private int PartitionOf(EventBatch batch, in BatchedEvent item) => Murmur2.PartitionOf(batch.KeyOf(item).Span, _partitions[item.Topic]);

    private StreamException Explain(RecordsRejectedException rejected, EventBatch batch, CancellationToken cancellationToken)
    {
        var suspects = batch.Events.ToArray()
            .Where(e => e.Topic == rejected.Topic && PartitionOf(batch, e) == rejected.Partition).ToList();
        string? advice = rejected switch
        {
            { IsTooLarge: true } => Topics.TryRaiseLimit(rejected.Topic, cancellationToken),
            _ when !suspects.Exists(e => e.KeyLength == 0) => "see the broker's log",
            _ => "a compacted topic takes no event without a key, so set its cleanup.policy to delete"
                + (definition.SkipTruncates ? "" : ", or skip truncates if the table has a key"),
        };
        if (advice is null)
        {
            return new StreamException(
                StreamReasons.DestinationUnavailable,
                $"The stream has raised the max.message.bytes of topic '{rejected.Topic}' to {Topics.BatchLimit}, and tries again.",
                rejected);
        }

        var failure = rejected.IsTooLarge && suspects.Count > 0
            ? new StreamException(
                StreamReasons.EventTooLarge,
                $"Kafka rejects the event {Describe(batch, suspects.MaxBy(SizeOf))}, or the record batch that holds it, as too large: "
                + $"{advice}.",
                rejected)
            : new StreamException(
                StreamReasons.DestinationRefused,
                $"Kafka rejects records for topic '{rejected.Topic}' ({rejected.Message}): {advice}.",
                rejected);

        // Any other rejection may be the broker's fault, and a stream that stops loses no change to that.
        return suspects.Exists(e => rejected.IsTooLarge || e.KeyLength == 0) ? failure.In(rejected.Topic) : failure;
    }
}
