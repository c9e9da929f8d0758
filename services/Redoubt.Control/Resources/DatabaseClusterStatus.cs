using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a cluster, as the operator last saw it.</summary>
public sealed class DatabaseClusterStatus
{
    /// <summary>The state of the cluster in one or two words, for example <c>Ready</c> or <c>Degraded: parameters</c>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; set; }

    /// <summary>The same as a sentence, which says what to do where something is wrong.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }
    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; set; }

    /// <summary>See <see cref="ConditionTypes"/>.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; set; }

    /// <summary>Id of the volume, a UUID; never changes, also when retained volumes are taken up by a new cluster object.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; set; }
    [JsonPropertyName("epoch")] public long? Epoch { get; set; }

    /// <summary>Volume durable LSN in PostgreSQL's notation.</summary>
    [JsonPropertyName("vdl")] public string? Vdl { get; set; }

    /// <summary>Name of the compute pod.</summary>
    [JsonPropertyName("primary")] public string? Primary { get; set; }

    /// <summary>Number of the newest compute pod.</summary>
    [JsonPropertyName("computeGeneration")] public long? ComputeGeneration { get; set; }

    /// <summary>Image of the newest compute pod; a replacement during an image upgrade keeps it until storage is through.</summary>
    [JsonPropertyName("computeImage")] public string? ComputeImage { get; set; }

    /// <summary>Image from which the agent was copied into <see cref="ComputeImage"/>; null: that image has the agent.</summary>
    [JsonPropertyName("agentImage")] public string? AgentImage { get; set; }

    /// <summary>The compute image and the agent image of the pod that last served.</summary>
    [JsonPropertyName("lastGoodComputeImage")] public string? LastGoodComputeImage { get; set; }
    [JsonPropertyName("lastGoodAgentImage")] public string? LastGoodAgentImage { get; set; }

    /// <summary>Image that the spec names and that could not be pulled or is unusable; it is not tried again.</summary>
    [JsonPropertyName("failedComputeImage")] public string? FailedComputeImage { get; set; }

    /// <summary>The reported cause of PostgreSQL's last exit that did not end its pod.</summary>
    [JsonPropertyName("lastRestart")] public string? LastRestart { get; set; }

    /// <summary>Largest size that a volume of the cluster has been asked to have; <c>spec.storage.size</c> may go back to it.</summary>
    [JsonPropertyName("storageSize")] public string? StorageSize { get; set; }

    /// <summary>Namespace and name of a StoragePool that has copies of the cluster.</summary>
    [JsonPropertyName("storagePool")] public string? StoragePool { get; set; }

    /// <summary>With <c>spec.storage.autoGrow</c>: since when the resize of a volume is unfinished; null: none is.</summary>
    [JsonPropertyName("storageResizingSince")] public DateTime? StorageResizingSince { get; set; }

    /// <summary>The archive's restorable range and lag; null without an archive.</summary>
    [JsonPropertyName("archive")] public ArchiveStatus? Archive { get; set; }

    /// <summary>The test restores of the archive; null without <c>spec.objectStore.verify</c>.</summary>
    [JsonPropertyName("verify")] public VerifyStatus? Verify { get; set; }

    /// <summary>What the cluster was made from; null: it began empty.</summary>
    [JsonPropertyName("restore")] public RestoreStatus? Restore { get; set; }

    /// <summary>How far the cluster is behind the archive that it follows; null: it has a primary.</summary>
    [JsonPropertyName("follow")] public FollowStatus? Follow { get; set; }

    /// <summary>Null while the cluster has never had a peer.</summary>
    [JsonPropertyName("peer")] public Peers.PeerStatus? Peer { get; set; }

    /// <summary>Null while the spec has no import or export, and none is being cancelled.</summary>
    [JsonPropertyName("import")] public Imports.ImportStatus? Import { get; set; }

    /// <summary>The target of an in-place restore that is decided and not done yet.</summary>
    [JsonPropertyName("restoring")] public RestoreStatus? Restoring { get; set; }

    /// <summary>The last <c>spec.restoreTo.id</c> that was handled, so that no request runs twice.</summary>
    [JsonPropertyName("restoredTo")] public string? RestoredTo { get; set; }

    /// <summary>Major version of the volume, which differs from the spec's until an upgrade has switched.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; set; }

    /// <inheritdoc cref="Status.ComputeReport.Architecture"/>
    [JsonPropertyName("architecture")] public string? Architecture { get; set; }

    /// <summary>Null: there is no major upgrade, and none to roll back.</summary>
    [JsonPropertyName("upgrade")] public UpgradeStatus? Upgrade { get; set; }

    /// <summary>Null: it is the current volume.</summary>
    [JsonPropertyName("gatewayVolume")] public GatewayVolumeStatus? GatewayVolume { get; set; }

    /// <summary>Identifies a cluster that is a copy of another one, and so holds back its subscriptions; null: it is none.</summary>
    [JsonPropertyName("copyId")] public string? CopyId { get; set; }

    /// <summary>How many volumes the cluster has had, with this one; null: one.</summary>
    [JsonPropertyName("storageGeneration")] public int? StorageGeneration { get; set; }
    [JsonPropertyName("service")] public string? Service { get; set; }

    /// <summary>Null: the cluster has no gateway.</summary>
    [JsonPropertyName("gateway")] public GatewayStatus? Gateway { get; set; }

    /// <inheritdoc cref="Gateway"/>
    [JsonPropertyName("sleep")] public SleepStatus? Sleep { get; set; }

    /// <summary>Replicas that there are, for the scale subresource, with the labels that select their pods.</summary>
    [JsonPropertyName("replicas")] public int? Replicas { get; set; }
    [JsonPropertyName("selector")] public string? Selector { get; set; }

    /// <summary>Ready replicas out of the desired ones, for example <c>2/2</c>.</summary>
    [JsonPropertyName("replicasReady")] public string? ReplicasReady { get; set; }
    [JsonPropertyName("replicaPods")] public IList<ReplicaStatus>? ReplicaPods { get; set; }
    [JsonPropertyName("pointInTimeReplicas")] public IList<PointInTimeReplicaStatus>? PointInTimeReplicas { get; set; }

    /// <summary>One of <see cref="Status.Losses"/>; null until the volume has been opened.</summary>
    [JsonPropertyName("survives")] public string? Survives { get; set; }

    /// <summary>Null while every copy holds every page, and shall.</summary>
    [JsonPropertyName("pageLayout")] public PageLayoutStatus? PageLayout { get; set; }

    /// <summary>The branches, snapshots and unarchived WAL that are lost, or that a running copy lacks; null: none.</summary>
    [JsonPropertyName("incomplete")] public IList<HoldingStatus>? Incomplete { get; set; }

    /// <summary>Complete segments out of all, for example <c>6/6</c>.</summary>
    [JsonPropertyName("segmentsReady")] public string? SegmentsReady { get; set; }
    [JsonPropertyName("segments")] public IList<SegmentStatus>? Segments { get; set; }

    /// <summary>Null: the cluster has no history window.</summary>
    [JsonPropertyName("history")] public HistoryStatus? History { get; set; }

    /// <summary>Whether it is a standby cluster; null: the status does not say yet. With a peer, its agent has the last word.</summary>
    internal bool? IsStandby() => this switch
    {
        { Peer: { Record: not null } peer } => peer.Role != Peers.PeerRoles.Primary,
        { Restore: { } restore } => restore.Follows == true,
        _ => null,
    };
}
