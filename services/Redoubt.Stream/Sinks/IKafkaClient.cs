namespace Redoubt.Streaming.Sinks;

/// <summary>
/// What <see cref="KafkaSink"/> needs of Kafka: a transactional producer, a reader of committed records, and topics. Calls block for a
/// bounded time. They fail with a <see cref="StreamException"/>, or with a <see cref="RecordsRejectedException"/>.
/// </summary>
internal interface IKafkaClient : IDisposable
{
    IKafkaTopics Topics { get; }

    /// <summary>The next committed record of partition 0, from its beginning. The value of a tombstone is empty.</summary>
    /// <param name="topic">The same in all calls.</param>
    /// <param name="wait">Whether to wait for a record; otherwise null stands for the end that the partition had.</param>
    (string Key, byte[] Value)? Read(string topic, bool wait, CancellationToken cancellationToken);

    /// <summary>Releases what <see cref="Read"/> holds.</summary>
    void EndReading();

    /// <summary>Fences earlier producers of the transactional id, and ends their transaction.</summary>
    void InitTransactions(CancellationToken cancellationToken);

    void Begin();

    /// <summary>Queues a record. An empty key or value is sent as null.</summary>
    void Produce(
        string topic, int partition, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, EventPosition? position,
        CancellationToken cancellationToken);

    /// <summary>Returns when every queued record is acknowledged.</summary>
    void Flush(CancellationToken cancellationToken);

    void Commit(CancellationToken cancellationToken);

    /// <summary>Tries briefly to abort, so that consumers need not wait for the next producer. It never fails.</summary>
    void Abort();
}
