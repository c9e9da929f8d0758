namespace Redoubt.Streaming.Sinks;

/// <summary>An existing topic.</summary>
/// <param name="Replicas">Of the partition that has the fewest.</param>
/// <param name="Brokers">Those of the cluster that are alive.</param>
internal sealed record TopicLayout(int Partitions, int Replicas, int Brokers);
