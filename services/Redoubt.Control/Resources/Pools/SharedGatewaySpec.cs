using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The gateways that the clusters of a pool may share.</summary>
internal sealed record SharedGatewaySpec
{
    [JsonPropertyName("instances")] public int Instances { get; init; } = 2;

    [JsonPropertyName("resources")] public ContainerResources? Resources { get; init; }
}
