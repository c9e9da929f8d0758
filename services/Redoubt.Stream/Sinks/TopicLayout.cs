namespace Redoubt.Streaming.Sinks;

/// <summary>The partitions and replicas of an existing topic.</summary>
/// <param name="Replicas">The replicas of the partition that has the fewest.</param>
/// <param name="Brokers">The cluster's live brokers.</param>
internal sealed record TopicLayout(int Partitions, int Replicas, int Brokers);
