namespace Redoubt.Streaming.Sinks;

/// <summary>The configuration of a topic.</summary>
/// <param name="MaxMessageBytes">Its <c>max.message.bytes</c>, which bounds a whole record batch.</param>
/// <param name="SegmentBytes">Its <c>segment.bytes</c>, which also bounds a record batch.</param>
internal sealed record TopicSettings(string? CleanupPolicy, int MaxMessageBytes, int SegmentBytes)
{
    public const string CleanupPolicyName = "cleanup.policy";
    public const string MaxMessageBytesName = "max.message.bytes";
    public const string SegmentBytesName = "segment.bytes";
}
