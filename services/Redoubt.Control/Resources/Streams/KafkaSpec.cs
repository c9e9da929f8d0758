using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The brokers that get a stream's events.</summary>
public sealed record KafkaSpec
{
    /// <summary>Each <c>HOST:PORT</c>.</summary>
    [JsonPropertyName("brokers")] public IList<string> Brokers { get; init; } = [];

    /// <summary>Null: plain text.</summary>
    [JsonPropertyName("tls")] public KafkaTlsSpec? Tls { get; init; }

    [JsonPropertyName("sasl")] public KafkaSaslSpec? Sasl { get; init; }

    /// <inheritdoc cref="Streams.KafkaTarget.Partitions"/>
    [JsonPropertyName("partitions")] public int? Partitions { get; init; }

    /// <inheritdoc cref="Streams.KafkaTarget.ReplicationFactor"/>
    [JsonPropertyName("replicationFactor")] public int? ReplicationFactor { get; init; }

    /// <inheritdoc cref="Streams.KafkaTarget.MaxEventBytes"/>
    [JsonPropertyName("maxEventBytes")] public int? MaxEventBytes { get; init; }
}
