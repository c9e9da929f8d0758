using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An additional Service, such as a load balancer, that leads to the same pods as one of the cluster's own.</summary>
public sealed record ServiceSpec
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    /// <summary>The suffix of the cluster's own Service: <c>rw</c>, <c>ro</c>, <c>r</c> or <c>gateway</c>.</summary>
    [JsonPropertyName("selectorType")] public string SelectorType { get; init; } = "rw";

    [JsonPropertyName("type")] public string Type { get; init; } = "ClusterIP";

    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; init; }

    [JsonPropertyName("annotations")] public IDictionary<string, string>? Annotations { get; init; }

    [JsonPropertyName("nodePort")] public int? NodePort { get; init; }

    [JsonPropertyName("externalTrafficPolicy")] public string? ExternalTrafficPolicy { get; init; }

    [JsonPropertyName("loadBalancerClass")] public string? LoadBalancerClass { get; init; }

    [JsonPropertyName("loadBalancerSourceRanges")] public IList<string>? LoadBalancerSourceRanges { get; init; }
}
