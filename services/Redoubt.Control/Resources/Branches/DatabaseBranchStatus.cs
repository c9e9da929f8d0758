using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a branch. Each operation is recorded here before it is sent to storage.</summary>
public sealed record DatabaseBranchStatus
{
    /// <summary>One of <see cref="BranchPhases"/>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    /// <summary>The same as a sentence.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; init; }

    /// <summary><c>Ready</c> and <c>Degraded</c>.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; init; }

    /// <summary>The Secret for applications.</summary>
    [JsonPropertyName("secretName")] public string? SecretName { get; init; }

    /// <summary>Its volume; null before storage has it, and after it has expired.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; init; }

    /// <summary>The cluster's volume, whose storage holds it.</summary>
    [JsonPropertyName("rootVolumeId")] public string? RootVolumeId { get; init; }

    /// <summary>Where it left its parent.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>For a branch whose point was refused as too old: the earliest LSN that storage had.</summary>
    [JsonPropertyName("earliestLsn")] public string? EarliestLsn { get; set; }

    /// <summary>Major version of its volume; null: that of the cluster's.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; init; }

    /// <summary>The user's image for that version, its own or an ancestor's; null: none.</summary>
    [JsonPropertyName("postgresImage")] public string? PostgresImage { get; init; }

    /// <summary>Null: the volume has its parent's version.</summary>
    [JsonPropertyName("upgrade")] public BranchUpgradeStatus? Upgrade { get; init; }

    [JsonPropertyName("createdAt")] public DateTime? CreatedAt { get; init; }

    [JsonPropertyName("expiresAt")] public DateTime? ExpiresAt { get; init; }

    /// <summary>What it adds to one copy, a Kubernetes quantity.</summary>
    [JsonPropertyName("size")] public string? Size { get; init; }

    /// <summary>The value of <see cref="DatabaseBranchSpec.Reset"/> that the volume was made for.</summary>
    [JsonPropertyName("reset")] public string? Reset { get; init; }

    /// <summary>The volume that is being made.</summary>
    [JsonPropertyName("next")] public NextVolumeStatus? Next { get; init; }

    /// <summary>Scripts of the volume, its ancestors' included.</summary>
    [JsonPropertyName("scripts")] public int? Scripts { get; init; }

    [JsonPropertyName("scriptsDone")] public bool? ScriptsDone { get; init; }

    [JsonPropertyName("scriptError")] public string? ScriptError { get; init; }

    /// <summary>What the gateways tell its clients, before they authenticate; null: they are served.</summary>
    [JsonPropertyName("refusal")] public string? Refusal { get; init; }

    /// <summary>Its pod; null while it has none.</summary>
    [JsonPropertyName("pod")] public string? Pod { get; init; }

    /// <summary>Number of its newest pod.</summary>
    [JsonPropertyName("computeGeneration")] public long? ComputeGeneration { get; init; }

    /// <summary>Null: the volume has never been backed up.</summary>
    [JsonPropertyName("backup")] public BranchBackupStatus? Backup { get; init; }

    /// <summary>The snapshot that a new cluster is made from.</summary>
    [JsonPropertyName("detach")] public DetachStatus? Detach { get; init; }
}
