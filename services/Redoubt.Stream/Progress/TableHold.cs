using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Progress;

/// <summary>Records that a topic is held because one of its events could not be published. No catalog shows that.</summary>
/// <param name="Reason">One of <see cref="StreamReasons"/>.</param>
/// <param name="MaxEventBytes">The stream's option at that time, like <paramref name="SkipTruncates"/>; 0: the default.</param>
internal sealed record TableHold(string Reason, string Message, int MaxEventBytes, bool SkipTruncates)
{
    public static TableHold Of(StreamException failure, StreamDefinition stream) =>
        new(failure.Reason, failure.Message, stream.Kafka?.MaxEventBytes ?? 0, stream.SkipTruncates);

    /// <summary>With other options, the event may pass.</summary>
    public bool AppliesTo(StreamDefinition stream) =>
        MaxEventBytes == (stream.Kafka?.MaxEventBytes ?? 0) && SkipTruncates == stream.SkipTruncates;
}
