using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The other namespaces that may have branches of a cluster: those that are named, and those that are selected.</summary>
public sealed record BranchAccessSpec
{
    [JsonPropertyName("namespaces")] public IList<string>? Namespaces { get; init; }

    [JsonPropertyName("namespaceSelector")] public V1LabelSelector? NamespaceSelector { get; init; }
}
