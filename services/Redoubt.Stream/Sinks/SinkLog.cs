namespace Redoubt.Streaming.Sinks;

/// <summary>The sinks' log messages.</summary>
internal static partial class SinkLog
{
    [LoggerMessage(LogLevel.Information, "Cut {Bytes} uncommitted bytes off {File}")]
    public static partial void CutUncommitted(this ILogger logger, long bytes, string file);

    [LoggerMessage(LogLevel.Information, "Created topic {Topic} with {Partitions} partition(s) and {Replicas} replica(s)")]
    public static partial void CreatedTopic(this ILogger logger, string topic, int partitions, int replicas);

    [LoggerMessage(
        LogLevel.Warning, "Topic {Topic} has one replica: the stream waits while its broker restarts, and is lost with that broker's disk")]
    public static partial void SingleReplica(this ILogger logger, string topic);

    [LoggerMessage(LogLevel.Warning, "Topic {Topic} has {Replicas} replica(s); the stream's {Wanted} apply only to new topics")]
    public static partial void ReplicasDiffer(this ILogger logger, string topic, int replicas, int wanted);

    [LoggerMessage(LogLevel.Warning, "Kafka does not show the settings of topic {Topic}; make sure that it has cleanup.policy=compact")]
    public static partial void CompactionUnverified(this ILogger logger, string topic);

    [LoggerMessage(
        LogLevel.Warning,
        "Topic {Topic} has {Partitions} partitions now, and the stream keeps to the first {Used} so that each key stays in order; "
        + "set the stream's partitions to the new number to use all")]
    public static partial void PartitionsAdded(this ILogger logger, string topic, int partitions, int used);

    [LoggerMessage(LogLevel.Warning, "Topic {Topic} has {Partitions} partition(s); the stream's {Wanted} apply only to new topics")]
    public static partial void PartitionsDiffer(this ILogger logger, string topic, int partitions, int wanted);

    [LoggerMessage(Message = "librdkafka {Facility}: {Text}")]
    public static partial void Librdkafka(this ILogger logger, LogLevel level, string facility, string text);
}
