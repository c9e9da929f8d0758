using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Progress;

/// <summary>An event of a topic could not be published. No catalog shows that, so the state keeps it.</summary>
/// <param name="Reason">One of <see cref="StreamReasons"/>.</param>
/// <param name="Message">What is wrong, and what to do.</param>
/// <param name="MaxEventBytes">The stream's option at that time; 0: the default.</param>
/// <param name="SkipTruncates">Likewise.</param>
internal sealed record TableHold(string Reason, string Message, int MaxEventBytes, bool SkipTruncates)
{
    public static TableHold Of(StreamException failure, StreamDefinition stream) =>
        new(failure.Reason, failure.Message, stream.Kafka?.MaxEventBytes ?? 0, stream.SkipTruncates);

    /// <summary>With other options, the event may pass.</summary>
    public bool AppliesTo(StreamDefinition stream) =>
        MaxEventBytes == (stream.Kafka?.MaxEventBytes ?? 0) && SkipTruncates == stream.SkipTruncates;
}
