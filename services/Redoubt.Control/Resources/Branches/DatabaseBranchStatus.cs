using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a branch. Each operation is recorded here before it is sent to storage.</summary>
public sealed record DatabaseBranchStatus
{
    /// <summary>One of <see cref="BranchPhases"/>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    /// <summary>The phase, explained in a sentence.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; init; }

    /// <summary><c>Ready</c> and <c>Degraded</c>.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; init; }

    /// <summary>Name of the Secret with which applications connect.</summary>
    [JsonPropertyName("secretName")] public string? SecretName { get; init; }

    /// <summary>Id of the branch's volume; null before storage has created it, and after the branch has expired.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; init; }

    /// <summary>Id of the cluster's volume, whose storage holds the branch.</summary>
    [JsonPropertyName("rootVolumeId")] public string? RootVolumeId { get; init; }

    /// <summary>The LSN at which the branch forked from its parent.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>If the branch's starting point was refused as too old: the earliest LSN that storage had.</summary>
    [JsonPropertyName("earliestLsn")] public string? EarliestLsn { get; set; }

    /// <summary>Major version of PostgreSQL of the branch's volume; null: the same as the cluster's volume.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; init; }

    /// <summary>The user's image for <see cref="PostgresVersion"/>, from the spec of this branch or of an ancestor; null: none.</summary>
    [JsonPropertyName("postgresImage")] public string? PostgresImage { get; init; }

    /// <summary>The major upgrade of the branch; null if its volume has its parent's version.</summary>
    [JsonPropertyName("upgrade")] public BranchUpgradeStatus? Upgrade { get; init; }

    [JsonPropertyName("createdAt")] public DateTime? CreatedAt { get; init; }

    [JsonPropertyName("expiresAt")] public DateTime? ExpiresAt { get; init; }

    /// <summary>The space that the branch adds to one storage copy, as a Kubernetes quantity.</summary>
    [JsonPropertyName("size")] public string? Size { get; init; }

    /// <summary>The value of <see cref="DatabaseBranchSpec.Reset"/> that the volume was made for.</summary>
    [JsonPropertyName("reset")] public string? Reset { get; init; }

    /// <summary>The volume that is being created for the branch, at first or by a reset.</summary>
    [JsonPropertyName("next")] public NextVolumeStatus? Next { get; init; }

    /// <summary>How many scripts belong to the volume, including those of the branch's ancestors.</summary>
    [JsonPropertyName("scripts")] public int? Scripts { get; init; }

    [JsonPropertyName("scriptsDone")] public bool? ScriptsDone { get; init; }

    [JsonPropertyName("scriptError")] public string? ScriptError { get; init; }

    /// <summary>What the gateways tell its clients, before they authenticate; null: they are served.</summary>
    [JsonPropertyName("refusal")] public string? Refusal { get; init; }

    /// <summary>Name of the branch's compute pod; null while it has none.</summary>
    [JsonPropertyName("pod")] public string? Pod { get; init; }

    /// <summary>The last value of <see cref="SleepStatus.WakeAnnotation"/> that was handled.</summary>
    [JsonPropertyName("wakeRequest")] public string? WakeRequest { get; init; }

    /// <summary>The sequence number of the branch's newest compute pod.</summary>
    [JsonPropertyName("computeGeneration")] public long? ComputeGeneration { get; init; }

    /// <summary>The state of the branch's backup; null if the volume has never been backed up.</summary>
    [JsonPropertyName("backup")] public BranchBackupStatus? Backup { get; init; }

    /// <summary>When the branch is detached: the snapshot from which the new cluster is made.</summary>
    [JsonPropertyName("detach")] public DetachStatus? Detach { get; init; }
}
