using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>To a copy in a pool what a pod is to a dedicated one.</summary>
internal sealed record TenantRun
{
    [JsonPropertyName("id")] public long Id { get; init; }
    [JsonPropertyName("startedAt")] public DateTime StartedAt { get; init; }
    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; init; }
    [JsonPropertyName("annotations")] public IDictionary<string, string>? Annotations { get; init; }
    [JsonPropertyName("variables")] public IDictionary<string, string>? Variables { get; init; }
    [JsonPropertyName("files")] public IList<TenantFile>? Files { get; init; }
}
