namespace Redoubt.Streaming.Sinks;

/// <summary>Kafka's requests about topics. Calls block for a bounded time, and fail with a <see cref="StreamException"/>.</summary>
internal interface IKafkaTopics
{
    /// <summary>Null for a topic that does not exist.</summary>
    TopicLayout? LayoutOf(string topic, CancellationToken cancellationToken);

    /// <summary>Null when the broker does not tell.</summary>
    TopicSettings? SettingsOf(string topic, CancellationToken cancellationToken);

    /// <summary>Whether any partition has an offset that retention has not removed. False when the broker does not tell.</summary>
    bool HasRecords(string topic, int partitions, CancellationToken cancellationToken);

    /// <summary>All topics that the stream's user may describe.</summary>
    IReadOnlyList<string> Names(CancellationToken cancellationToken);

    /// <summary>Creates a topic, unless somebody else just has.</summary>
    /// <param name="validateOnly">Only asks whether it could be created.</param>
    /// <returns>Null: it exists, or could.</returns>
    TopicRefusal? TryCreate(NewTopic topic, bool validateOnly, CancellationToken cancellationToken);

    /// <summary>Waits until a topic that was just created is known.</summary>
    TopicLayout LayoutOfNew(string topic, CancellationToken cancellationToken);

    /// <returns>False when the broker does not allow it.</returns>
    bool TrySet(string topic, string setting, string value, CancellationToken cancellationToken);
}
