using Confluent.Kafka;

namespace Redoubt.Streaming.Sinks;

/// <summary>Why Kafka does not create a topic, in its code and its words.</summary>
internal sealed record TopicRefusal(ErrorCode Code, string Reason)
{
    /// <summary>The stream's names are all legal, so another topic has the same but for dots and underscores.</summary>
    public bool IsOfName => Code == ErrorCode.TopicException;

    public bool IsOfReplicas => Code == ErrorCode.InvalidReplicationFactor;

    /// <summary>Another replication factor or other settings may be taken.</summary>
    public bool IsNegotiable => IsOfReplicas || Code is ErrorCode.PolicyViolation or ErrorCode.InvalidConfig or ErrorCode.InvalidRequest;
}
