using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>What the rollback of a major upgrade needs.</summary>
public sealed record RollbackStatus
{
    /// <summary>Name of the DatabaseSnapshot with the old version's last state.</summary>
    [JsonPropertyName("snapshot")] public string Snapshot { get; init; } = "";

    [JsonPropertyName("version")] public int Version { get; init; }

    /// <summary>The <see cref="PostgresSpec.Image"/> that it ran with; null: none.</summary>
    [JsonPropertyName("postgresImage")] public string? PostgresImage { get; init; }

    /// <summary>The <see cref="ImagesSpec.Compute"/> that it ran with; null: the operator's.</summary>
    [JsonPropertyName("computeImage")] public string? ComputeImage { get; init; }

    /// <summary>The <see cref="PostgresSpec.Extensions"/> that it ran with, as JSON; null: none.</summary>
    [JsonPropertyName("extensions")] public string? Extensions { get; init; }

    /// <inheritdoc cref="Upgrades.UpgradeReport.NextXid"/>
    [JsonPropertyName("nextXid")] public long NextXid { get; init; }
}
