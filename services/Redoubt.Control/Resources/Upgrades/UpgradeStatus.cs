using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The last attempt at a major upgrade. The operator records each id here before it sends the id to storage.</summary>
public sealed record UpgradeStatus
{
    /// <summary>Reasons of the conditions <c>Degraded</c> and <c>MajorUpgrade</c>.</summary>
    public const string ConsentReason = "UpgradeNeedsConsent", FailedReason = "UpgradeFailed", BlockedReason = "UpgradeBlocked";

    /// <summary>The same when the spec has a lower version than the volume, and no rollback is asked for.</summary>
    public const string LoweredReason = "VersionLowered";

    /// <summary>One of <see cref="UpgradePhases"/>; null when only <see cref="Rollback"/> is left.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    [JsonPropertyName("from")] public int? From { get; init; }

    [JsonPropertyName("to")] public int? To { get; init; }

    /// <summary>Hash of the fields of the spec that the attempt was made for.</summary>
    [JsonPropertyName("request")] public string? Request { get; init; }

    /// <summary>Volume id of the temporary branch that is upgraded; null when storage has no such branch.</summary>
    [JsonPropertyName("branchVolumeId")] public string? BranchVolumeId { get; init; }

    [JsonPropertyName("findings")] public IList<UpgradeFindingStatus>? Findings { get; init; }

    [JsonPropertyName("expectedPauseSeconds")] public int? ExpectedPauseSeconds { get; init; }

    /// <summary>Name of the bootstrap superuser, as the rehearsal has reported it.</summary>
    [JsonPropertyName("superuser")] public string? Superuser { get; init; }

    /// <inheritdoc cref="Status.ComputeReport.CharIsSigned"/>
    [JsonPropertyName("charIsSigned")] public bool? CharIsSigned { get; init; }

    /// <summary>Name of the DatabaseSnapshot that is taken while the upgrade pauses the cluster.</summary>
    [JsonPropertyName("snapshot")] public string? Snapshot { get; init; }

    /// <summary>If the rehearsal or the pause has not finished by this time, it is abandoned and the old version stays.</summary>
    [JsonPropertyName("deadline")] public DateTime? Deadline { get; init; }

    /// <summary>Why the attempt has ended, in one sentence.</summary>
    [JsonPropertyName("failure")] public string? Failure { get; init; }

    /// <inheritdoc cref="Upgrades.UpgradeReport.Output"/>
    [JsonPropertyName("output")] public string? Output { get; init; }

    /// <summary>The rollback data of the last upgrade that has switched. It outlasts later attempts.</summary>
    [JsonPropertyName("rollback")] public RollbackStatus? Rollback { get; init; }
}
