using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a <see cref="StoragePool"/>.</summary>
internal sealed record StoragePoolStatus
{
    [JsonPropertyName("phase")] public string? Phase { get; init; }
    [JsonPropertyName("message")] public string? Message { get; init; }
    [JsonPropertyName("nodesReady")] public string? NodesReady { get; init; }
    [JsonPropertyName("gatewaysReady")] public string? GatewaysReady { get; init; }

    [JsonPropertyName("outdatedGateways")] public int? OutdatedGateways { get; init; }

    [JsonPropertyName("clusters")] public int? Clusters { get; init; }
    [JsonPropertyName("free")] public string? Free { get; init; }
    [JsonPropertyName("available")] public string? Available { get; init; }
    [JsonPropertyName("namespaces")] public IList<NamespaceUse>? Namespaces { get; init; }
    [JsonPropertyName("zones")] public IList<string>? Zones { get; init; }
    [JsonPropertyName("image")] public string? Image { get; init; }
    [JsonPropertyName("nodes")] public IList<PoolNodeStatus>? Nodes { get; init; }
    [JsonPropertyName("unclaimed")] public IList<UnclaimedCopy>? Unclaimed { get; init; }
    [JsonPropertyName("rollout")] public RolloutStatus? Rollout { get; init; }
    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; init; }
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; init; }
}
