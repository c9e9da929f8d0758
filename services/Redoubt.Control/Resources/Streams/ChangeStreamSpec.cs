using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The desired state of a change stream: what it publishes, and where.</summary>
public sealed record ChangeStreamSpec
{
    /// <summary>Name of the DatabaseCluster, in the same namespace.</summary>
    [JsonPropertyName("cluster")] public string Cluster { get; init; } = "";

    /// <summary>The database whose changes are published; null: the application's database.</summary>
    [JsonPropertyName("database")] public string? Database { get; init; }

    /// <summary>The tables to publish, named as in SQL; null: all tables.</summary>
    [JsonPropertyName("tables")] public IList<string>? Tables { get; init; }

    /// <inheritdoc cref="Streams.StreamDefinition.PublishViaPartitionRoot"/>
    [JsonPropertyName("publishViaPartitionRoot")] public bool? PublishViaPartitionRoot { get; init; }

    /// <inheritdoc cref="Streams.StreamDefinition.SnapshotRequests"/>
    [JsonPropertyName("snapshotRequests")] public IDictionary<string, string>? SnapshotRequests { get; init; }

    /// <summary>The prefix of the topics' names; null: the stream's name.</summary>
    [JsonPropertyName("topicPrefix")] public string? TopicPrefix { get; init; }

    /// <summary>Whether keys and values carry their Kafka Connect schema.</summary>
    [JsonPropertyName("includeSchema")] public bool IncludeSchema { get; init; }

    /// <inheritdoc cref="Streams.StreamDefinition.DecimalHandling"/>
    [JsonPropertyName("decimalHandling")] public string? DecimalHandling { get; init; }

    /// <inheritdoc cref="Streams.StreamDefinition.SkipTruncates"/>
    [JsonPropertyName("skipTruncates")] public bool? SkipTruncates { get; init; }

    /// <summary>The Kafka destination. A stream has either this or <see cref="Folder"/>.</summary>
    [JsonPropertyName("kafka")] public KafkaSpec? Kafka { get; init; }

    /// <summary>The folder destination. A stream has either this or <see cref="Kafka"/>.</summary>
    [JsonPropertyName("folder")] public StreamFolderSpec? Folder { get; init; }

    /// <summary>Requests and limits of the container that publishes.</summary>
    [JsonPropertyName("resources")] public ContainerResources? Resources { get; init; }

    [JsonPropertyName("reader")] public StreamReaderSpec Reader { get; init; } = new();
}
