using Redoubt.Control.Streams;

namespace Redoubt.Streaming;

/// <summary>The stream cannot go on now. It starts over from the destination's position.</summary>
/// <param name="reason">One of <see cref="StreamReasons"/>.</param>
/// <param name="message">One sentence that says what is wrong and what to do.</param>
internal sealed class StreamException(string reason, string message, Exception? inner = null) : Exception(message, inner)
{
    public string Reason => reason;

    /// <inheritdoc cref="ChangeStreamReport.SupersededBy"/>
    public long? SupersededBy { get; init; }

    /// <inheritdoc cref="ChangeStreamReport.DestinationOwner"/>
    public Guid? DestinationOwner { get; init; }

    /// <summary>The topic whose event has failed, so that the others can go on without it; null: it concerns the stream.</summary>
    public string? Topic { get; init; }

    /// <summary>No person has to act.</summary>
    public bool IsTransient => reason is StreamReasons.DestinationUnavailable or StreamReasons.DatabaseUnavailable;

    public StreamException In(string topic) => new(reason, Message, InnerException) { Topic = topic };
}
