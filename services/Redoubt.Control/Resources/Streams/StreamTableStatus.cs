using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A <see cref="Streams.StreamTableReport"/> in the status of a ChangeStream.</summary>
public sealed record StreamTableStatus
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";
    [JsonPropertyName("topic")] public string? Topic { get; init; }
    [JsonPropertyName("state")] public string State { get; init; } = "";
    [JsonPropertyName("message")] public string? Message { get; init; }
}
