using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The major upgrade of a branch's volume.</summary>
public sealed record BranchUpgradeStatus
{
    /// <summary>One of <see cref="Upgrades.UpgradeStages"/>.</summary>
    [JsonPropertyName("stage")] public string? Stage { get; init; }

    [JsonPropertyName("findings")] public IList<UpgradeFindingStatus>? Findings { get; init; }

    /// <summary>The pause that the same upgrade of the cluster would take.</summary>
    [JsonPropertyName("expectedPauseSeconds")] public int? ExpectedPauseSeconds { get; init; }

    /// <inheritdoc cref="Upgrades.UpgradeReport.Failure"/>
    [JsonPropertyName("failure")] public string? Failure { get; init; }

    /// <inheritdoc cref="Upgrades.UpgradeReport.Output"/>
    [JsonPropertyName("output")] public string? Output { get; init; }
}
