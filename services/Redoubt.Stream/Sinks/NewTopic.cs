namespace Redoubt.Streaming.Sinks;

/// <summary>A topic to create. Null stands for the brokers' default.</summary>
internal sealed record NewTopic(string Name, int? Partitions, int? Replicas, IReadOnlyList<KeyValuePair<string, string>> Settings);
