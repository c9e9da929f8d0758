namespace Redoubt.Streaming.Sinks;

/// <summary>
/// A destination that takes events and the stream's state atomically. It is used by one caller at a time. Every failure is a
/// <see cref="StreamException"/>, after which the outcome of a commit is unknown: dispose of the sink, and open a new one.
/// </summary>
internal interface IEventSink : IAsyncDisposable
{
    /// <summary>Fences earlier writers, undoes what they left uncommitted, and only then reads the committed state.</summary>
    /// <returns>The last committed value of each key; empty for a new destination.</returns>
    Task<IReadOnlyDictionary<string, byte[]>> OpenAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Why one of the topics cannot take a snapshot; null: nothing is known against them. The sink stays usable.
    /// After this, a deleted topic whose events a new snapshot replaces no longer counts as lost.
    /// </summary>
    Task<StreamException?> ObstacleAsync(IReadOnlyList<(string Topic, TopicUse Use)> topics, CancellationToken cancellationToken);

    /// <summary>Makes all of the events and the given keys of the state durable, or none of them. Other keys keep their values.</summary>
    Task CommitAsync(EventBatch batch, IReadOnlyDictionary<string, byte[]> state, CancellationToken cancellationToken);
}
