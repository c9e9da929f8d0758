using Confluent.Kafka;

namespace Redoubt.Streaming.Sinks;

/// <summary>Kafka's error code and message when it refuses to create a topic.</summary>
internal sealed record TopicRefusal(ErrorCode Code, string Reason)
{
    /// <summary>The name collides with another topic's, apart from dots and underscores. The stream's names are otherwise legal.</summary>
    public bool IsOfName => Code == ErrorCode.TopicException;

    public bool IsOfReplicas => Code == ErrorCode.InvalidReplicationFactor;

    /// <summary>Another replication factor or other settings may be taken.</summary>
    public bool IsNegotiable => IsOfReplicas || Code is ErrorCode.PolicyViolation or ErrorCode.InvalidConfig or ErrorCode.InvalidRequest;
}
