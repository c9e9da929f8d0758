using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Events;

/// <summary>Names topics as Debezium's default strategy does.</summary>
internal static class TopicNames
{
    /// <summary>Kafka's limit.</summary>
    public const int MaxLength = 249;

    /// <summary><c>PREFIX.SCHEMA.TABLE</c>, with an underscore for each UTF-16 unit that Kafka refuses, and cut at its limit.</summary>
    public static string Of(string prefix, string schema, string table) =>
        string.Concat($"{prefix}.{schema}.{table}".Take(MaxLength).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));

    /// <inheritdoc cref="KafkaNames.CollisionKey"/>
    public static string CollisionKey(string topic) => KafkaNames.CollisionKey(topic);
}
