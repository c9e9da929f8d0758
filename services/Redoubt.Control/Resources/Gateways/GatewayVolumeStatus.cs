using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The volume that a cluster had before its first major upgrade. The gateways keep its identity and its certificates.</summary>
public sealed record GatewayVolumeStatus
{
    [JsonPropertyName("volumeId")] public string VolumeId { get; init; } = "";

    [JsonPropertyName("storageGeneration")] public int StorageGeneration { get; init; }
}
