using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The volume of a creation or a reset. Asking storage again for the same id makes no second one.</summary>
public sealed record NextVolumeStatus
{
    [JsonPropertyName("volumeId")] public string VolumeId { get; init; } = "";

    [JsonPropertyName("parentVolumeId")] public string ParentVolumeId { get; init; } = "";

    /// <summary>The value of <see cref="DatabaseBranchSpec.Reset"/> that it is made for.</summary>
    [JsonPropertyName("reset")] public string? Reset { get; init; }

    /// <summary>Its scripts, its ancestors' included.</summary>
    [JsonPropertyName("scripts")] public int Scripts { get; init; }

    /// <inheritdoc cref="DatabaseBranchStatus.PostgresVersion"/>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; init; }

    /// <inheritdoc cref="DatabaseBranchStatus.PostgresImage"/>
    [JsonPropertyName("postgresImage")] public string? PostgresImage { get; init; }

    /// <summary>True: its data may still have the cluster's version.</summary>
    [JsonPropertyName("upgrades")] public bool? Upgrades { get; init; }
}
