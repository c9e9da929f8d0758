namespace Redoubt.Streaming.Sinks;

/// <summary>What a stream is about to send to a topic.</summary>
internal enum TopicUse
{
    /// <summary>A snapshot, and the stream has sent nothing to the topic before.</summary>
    FirstSnapshot,

    /// <summary>A snapshot that replaces the topic's earlier events.</summary>
    NewSnapshot,

    /// <summary>The rest of a snapshot.</summary>
    ResumedSnapshot,
}
