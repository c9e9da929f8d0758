using System.Text.Json.Serialization;

namespace Redoubt.Control.Streams;

/// <summary>A table of a change stream.</summary>
public sealed record StreamTableReport
{
    /// <summary>Schema and name, as in SQL.</summary>
    [JsonPropertyName("name")] public required string Name { get; init; }

    /// <summary>Where its events go; null when it is held or excluded.</summary>
    [JsonPropertyName("topic")] public string? Topic { get; init; }

    /// <summary><c>Pending</c>, <c>Snapshotting</c>, <c>Streaming</c>, <c>Held</c> or <c>Excluded</c>.</summary>
    [JsonPropertyName("state")] public required string State { get; init; }

    /// <summary>The snapshot's progress, or why it is held or excluded.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }
}
