using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>One run of a copy in a pool, with its variables and files. It is the counterpart of a dedicated copy's pod.</summary>
internal sealed record TenantRun
{
    [JsonPropertyName("id")] public long Id { get; init; }
    [JsonPropertyName("startedAt")] public DateTime StartedAt { get; init; }
    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; init; }
    [JsonPropertyName("annotations")] public IDictionary<string, string>? Annotations { get; init; }
    [JsonPropertyName("variables")] public IDictionary<string, string>? Variables { get; init; }
    [JsonPropertyName("files")] public IList<TenantFile>? Files { get; init; }
}
