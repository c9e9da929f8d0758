using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The desired state of a <see cref="StoragePool"/>. Its custom resource definition describes the fields.</summary>
internal sealed record StoragePoolSpec
{
    [JsonPropertyName("nodes")] public int Nodes { get; init; } = 6;
    [JsonPropertyName("size")] public string Size { get; init; } = "100Gi";
    [JsonPropertyName("storageClassName")] public string? StorageClassName { get; init; }
    [JsonPropertyName("overcommit")] public int Overcommit { get; init; } = 1;
    [JsonPropertyName("namespaces")] public IList<string>? Namespaces { get; init; }
    [JsonPropertyName("namespaceSelector")] public V1LabelSelector? NamespaceSelector { get; init; }
    [JsonPropertyName("namespaceLimits")] public NamespaceLimitsSpec? NamespaceLimits { get; init; }
    [JsonPropertyName("endpoints")] public IList<string>? Endpoints { get; init; }
    [JsonPropertyName("drain")] public IList<string>? Drain { get; init; }
    [JsonPropertyName("discard")] public IList<string>? Discard { get; init; }
    [JsonPropertyName("topologyKey")] public string TopologyKey { get; init; } = "topology.kubernetes.io/zone";
    [JsonPropertyName("zones")] public IList<string>? Zones { get; init; }
    [JsonPropertyName("resources")] public ContainerResources? Resources { get; init; }
    [JsonPropertyName("gateway")] public SharedGatewaySpec Gateway { get; init; } = new();

    [JsonPropertyName("image")] public string? Image { get; init; }
    [JsonPropertyName("pullSecrets")] public IList<string>? PullSecrets { get; init; }
    [JsonPropertyName("nodeSelector")] public IDictionary<string, string>? NodeSelector { get; init; }
    [JsonPropertyName("tolerations")] public IList<V1Toleration>? Tolerations { get; init; }
    [JsonPropertyName("priorityClassName")] public string? PriorityClassName { get; init; }
    [JsonPropertyName("maintenance")] public MaintenanceSpec? Maintenance { get; init; }
    [JsonPropertyName("monitoring")] public PoolMonitoringSpec Monitoring { get; init; } = new();
}
