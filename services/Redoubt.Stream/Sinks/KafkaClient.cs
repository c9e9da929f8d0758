using System.Text;
using Confluent.Kafka;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Sinks;

/// <summary>
/// A Kafka client on librdkafka. Every wait is cut into slices, between which it can be cancelled or time out. The producer has no polling
/// thread: delivery reports arrive on the caller's thread, without a handover that would delay each commit.
/// </summary>
internal sealed class KafkaClient : IKafkaClient
{
    /// <summary>The default of <c>socket.request.max.bytes</c>. A broker hangs up on a larger request, and does not say why.</summary>
    private const int UsualRequestBytes = 100 << 20;

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(200);

    /// <summary>A request shows no progress until it is answered, so a large record gets a second for each so many bytes.</summary>
    private const int SlowestBytesPerSecond = 1 << 20;

    private readonly KafkaSettings _settings;
    private readonly KafkaErrors _errors;
    private readonly IProducer<byte[]?, byte[]?> _producer;
    private readonly KafkaTopics _topics;
    private readonly Action<DeliveryReport<byte[]?, byte[]?>> _onDelivery;

    // librdkafka copies what it is given, so these serve every record.
    private readonly Message<byte[]?, byte[]?> _message = new();
    private readonly byte[] _position = new byte[KafkaNames.PositionBytes];
    private readonly Headers _headers = [];

    private IConsumer<byte[]?, byte[]?>? _consumer;
    private DeliveryReport<byte[]?, byte[]?>? _failed;
    private long _unacknowledged;
    private int _largestQueued;
    private long _readOffset;

    /// <summary>The high watermark at the first fetch. A reader may never catch up with a partition that is being written.</summary>
    private long? _firstEnd;

    /// <exception cref="StreamException">librdkafka is missing, or rejects a certificate or key.</exception>
    public KafkaClient(KafkaSettings settings, ILogger logger)
    {
        _settings = settings;
        _errors = new KafkaErrors(settings, logger);
        _onDelivery = OnDelivery;
        _headers.Add(KafkaNames.PositionHeader, _position);
        try
        {
            _ = Librdkafka.Load();
            _producer = new ProducerBuilder<byte[]?, byte[]?>(settings.Producer())
                .SetLogHandler((_, message) => _errors.Log(message)).SetErrorHandler((_, error) => _errors.Report(error)).Build();
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or DllNotFoundException or KafkaException)
        {
            string advice = e is DllNotFoundException ? "install Redoubt again" : "certificates and keys must be PEM, and keys unencrypted";
            throw new StreamException(
                StreamReasons.DestinationRefused, $"The Kafka client cannot start ({KafkaErrors.Tidy(e.Message)}): {advice}.", e);
        }

        _topics = new KafkaTopics(_producer, settings, _errors);
    }

    public IKafkaTopics Topics => _topics;

    public (string Key, byte[] Value)? Read(string topic, bool wait, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _errors.Progress();
        while (wait || !(_readOffset >= _firstEnd))
        {
            try
            {
                var result = (_consumer ??= Consume(topic)).Consume(Slice);
                NoteOffsets(_consumer, new TopicPartition(topic, 0), result is { IsPartitionEOF: false } ? result.Offset.Value + 1 : null);
                if (result is { IsPartitionEOF: false })
                {
                    return (Encoding.UTF8.GetString(result.Message.Key ?? []), result.Message.Value ?? []);
                }

                if (result is not null && !wait)
                {
                    break;
                }
            }
            catch (KafkaException e) when (e.Error.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.UnknownTopicOrPart)
            {
                // The client looks for its group's coordinator, though it needs none. A broker may not have heard of a new topic yet.
            }
            catch (KafkaException e)
            {
                throw _errors.Failure($"read topic '{topic}'", e.Error);
            }

            _errors.ThrowIfHopeless($"read topic '{topic}'", null, cancellationToken);
        }

        return null;
    }

    public void EndReading()
    {
        _consumer?.Dispose();
        (_consumer, _readOffset, _firstEnd) = (null, 0, null);
    }

    public void InitTransactions(CancellationToken cancellationToken) =>
        Resume(_producer.InitTransactions, "begin transactions", cancellationToken);

    public void Begin()
    {
        try
        {
            _producer.BeginTransaction();
        }
        catch (KafkaException e)
        {
            throw _errors.Failure("begin a transaction", e.Error);
        }
    }

    public void Produce(
        string topic, int partition, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, EventPosition? position,
        CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _message.Key = key.IsEmpty ? null : key.ToArray();
        _message.Value = value.IsEmpty ? null : value.ToArray();
        _message.Headers = position is null ? null : _headers;
        KafkaNames.WritePosition(position.GetValueOrDefault(), _position);
        while (true)
        {
            try
            {
                _producer.Produce(new TopicPartition(topic, partition), _message, _onDelivery);
                _unacknowledged++;
                _largestQueued = Math.Max(_largestQueued, key.Length + value.Length);
                return;
            }
            catch (KafkaException e) when (e.Error.Code == ErrorCode.Local_QueueFull && _unacknowledged > 0)
            {
                Flush(cancellationToken);
            }
            catch (KafkaException e)
            {
                // An earlier record's failure is the cause, if there is one.
                _producer.Poll(TimeSpan.Zero);
                throw _failed is { } first ? FailureOf(first.Topic, first.Partition, first.Error) : FailureOf(topic, partition, e.Error);
            }
        }
    }

    public void Flush(CancellationToken cancellationToken)
    {
        _producer.Poll(TimeSpan.Zero);
        var allowance = TimeSpan.FromSeconds(_largestQueued / SlowestBytesPerSecond);
        string doing = _largestQueued < UsualRequestBytes - (1 << 10) ? "deliver events"
            : "deliver an event that needs a socket.request.max.bytes above Kafka's default";
        _largestQueued = 0;
        _errors.Progress(allowance);
        while (_unacknowledged > 0 && _failed is null)
        {
            long before = _unacknowledged;
            _ = _producer.Flush(Slice);
            if (_unacknowledged < before)
            {
                cancellationToken.ThrowIfCancellationRequested();
                _errors.Progress(allowance);
            }
            else
            {
                _errors.ThrowIfHopeless(doing, null, cancellationToken);
            }
        }

        if (_failed is { } failed)
        {
            throw FailureOf(failed.Topic, failed.Partition, failed.Error);
        }
    }

    public void Commit(CancellationToken cancellationToken) =>
        Resume(_producer.CommitTransaction, "commit a transaction", cancellationToken);

    public void Abort()
    {
        try
        {
            _producer.AbortTransaction(TimeSpan.FromSeconds(1));
        }
        catch (KafkaException)
        {
            // The next producer's InitTransactions ends it, or the transaction's timeout.
        }
    }

    public void Dispose()
    {
        EndReading();
        _topics.Dispose();

        // A record's handler is pinned until its report is served, and would keep this client alive.
        Librdkafka.Purge(_producer);
        _producer.Poll(TimeSpan.Zero);
        _producer.Dispose();
    }

    /// <summary>Whether a record has failed only because its transaction had already failed.</summary>
    private static bool IsConsequence(Error error) =>
        error.Code is ErrorCode.Local_PurgeQueue or ErrorCode.Local_PurgeInflight or ErrorCode.Local_State;

    private IConsumer<byte[]?, byte[]?> Consume(string topic)
    {
        var consumer = _consumer = new ConsumerBuilder<byte[]?, byte[]?>(_settings.Consumer())
            .SetLogHandler((_, message) => _errors.Log(message)).SetErrorHandler((_, error) => _errors.Report(error)).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        return consumer;
    }

    /// <summary>Transaction markers move the position without giving a record, and there can be millions in a row.</summary>
    private void NoteOffsets(IConsumer<byte[]?, byte[]?> consumer, TopicPartition partition, long? afterRecord)
    {
        long offset = afterRecord ?? consumer.Position(partition).Value;
        if (offset > _readOffset)
        {
            _readOffset = offset;
            _errors.Progress();
        }

        if (_firstEnd is null && consumer.GetWatermarkOffsets(partition).High is { IsSpecial: false, Value: > 0 } end)
        {
            _firstEnd = end.Value;
        }
    }

    private void OnDelivery(DeliveryReport<byte[]?, byte[]?> report)
    {
        _unacknowledged--;
        if (report.Error.IsError && (_failed is null || (IsConsequence(_failed.Error) && !IsConsequence(report.Error))))
        {
            _failed = report;
        }
    }

    private Exception FailureOf(string topic, int partition, Error error)
    {
        if (IsConsequence(error))
        {
            try
            {
                // In a failed transaction this changes nothing, and reports why it failed.
                _producer.BeginTransaction();
            }
            catch (KafkaException e)
            {
                // The delivery report of the record that caused the failure may follow those of the purged records.
                _ = _producer.Flush(Slice);
                (topic, partition, error) = _failed is { } cause && !IsConsequence(cause.Error)
                    ? (cause.Topic, cause.Partition.Value, cause.Error)
                    : (topic, partition, e.Error);
            }
        }

        return error.Code switch
        {
            ErrorCode.MsgSizeTooLarge or ErrorCode.RecordListTooLarge => new RecordsRejectedException(topic, partition, true, error.Reason),
            ErrorCode.InvalidRecord or ErrorCode.InvalidMsg => new RecordsRejectedException(topic, partition, false, error.Reason),
            _ => _errors.Failure($"write to topic '{topic}'", error),
        };
    }

    /// <summary>Repeats a transactional call, which librdkafka continues where its timeout left it.</summary>
    private void Resume(Action<TimeSpan> call, string doing, CancellationToken cancellationToken)
    {
        _errors.Progress();
        while (true)
        {
            try
            {
                call(Slice);
                return;
            }
            catch (KafkaRetriableException e)
            {
                _producer.Poll(TimeSpan.Zero);
                _errors.ThrowIfHopeless(doing, e.Error, cancellationToken);
            }
            catch (KafkaException e)
            {
                throw _errors.Failure(doing, e.Error);
            }
        }
    }
}
