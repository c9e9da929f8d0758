using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a cluster, as the operator last saw it.</summary>
public sealed class DatabaseClusterStatus
{
    /// <summary>The state of the cluster in one or two words, for example <c>Ready</c> or <c>Degraded: parameters</c>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; set; }

    /// <summary>The phase, explained in a sentence that says what to do if something is wrong.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }
    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; set; }

    /// <summary>See <see cref="ConditionTypes"/>.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; set; }

    /// <summary>Id of the volume, a UUID. It stays the same when a new cluster object adopts retained storage volumes.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; set; }
    [JsonPropertyName("epoch")] public long? Epoch { get; set; }

    /// <summary>Volume durable LSN in PostgreSQL's notation.</summary>
    [JsonPropertyName("vdl")] public string? Vdl { get; set; }

    /// <summary>Name of the compute pod.</summary>
    [JsonPropertyName("primary")] public string? Primary { get; set; }

    /// <summary>The sequence number of the newest compute pod.</summary>
    [JsonPropertyName("computeGeneration")] public long? ComputeGeneration { get; set; }

    /// <summary>Image of the newest compute pod; a replacement during an image upgrade keeps it until storage is through.</summary>
    [JsonPropertyName("computeImage")] public string? ComputeImage { get; set; }

    /// <summary>Image from which the agent was copied into <see cref="ComputeImage"/>; null: that image has the agent.</summary>
    [JsonPropertyName("agentImage")] public string? AgentImage { get; set; }

    /// <summary>The compute image and the agent image of the pod that last served.</summary>
    [JsonPropertyName("lastGoodComputeImage")] public string? LastGoodComputeImage { get; set; }
    [JsonPropertyName("lastGoodAgentImage")] public string? LastGoodAgentImage { get; set; }

    /// <summary>The <see cref="PostgresSpec.Extensions"/> of the newest compute pod and of the one that last served, as JSON.</summary>
    [JsonPropertyName("extensions")] public string? Extensions { get; set; }
    [JsonPropertyName("lastGoodExtensions")] public string? LastGoodExtensions { get; set; }

    /// <summary>An image of the spec that could not be pulled or is unusable. The operator does not try it again.</summary>
    [JsonPropertyName("failedComputeImage")] public string? FailedComputeImage { get; set; }

    /// <summary>Image that new storage, gateway and stream pods get. It stays the old one while a rollout waits.</summary>
    [JsonPropertyName("storageImage")] public string? StorageImage { get; set; }

    /// <summary>Null: no rolling update waits or runs.</summary>
    [JsonPropertyName("rollout")] public RolloutStatus? Rollout { get; set; }

    /// <summary>Why PostgreSQL last exited and was restarted inside its pod, as the agent reported it.</summary>
    [JsonPropertyName("lastRestart")] public string? LastRestart { get; set; }

    /// <summary>Largest size that a volume of the cluster has been asked to have; <c>spec.storage.size</c> may go back to it.</summary>
    [JsonPropertyName("storageSize")] public string? StorageSize { get; set; }

    /// <summary>The number of copies, from the time when it can no longer change.</summary>
    [JsonPropertyName("copies")] public int? Copies { get; set; }

    /// <summary>Namespace and name of a StoragePool that has copies of the cluster.</summary>
    [JsonPropertyName("storagePool")] public string? StoragePool { get; set; }

    /// <summary>With <c>spec.storage.autoGrow</c>: when the unfinished resize of a storage volume began; null if there is none.</summary>
    [JsonPropertyName("storageResizingSince")] public DateTime? StorageResizingSince { get; set; }

    /// <summary>The archive's restorable range and lag; null without an archive.</summary>
    [JsonPropertyName("archive")] public ArchiveStatus? Archive { get; set; }

    /// <summary>The test restores of the archive; null without <c>spec.objectStore.verify</c>.</summary>
    [JsonPropertyName("verify")] public VerifyStatus? Verify { get; set; }

    /// <summary>The source that the cluster was restored from; null: the cluster began empty.</summary>
    [JsonPropertyName("restore")] public RestoreStatus? Restore { get; set; }

    /// <summary>For a standby cluster: how far it is behind the archive that it follows. Null: the cluster has a primary.</summary>
    [JsonPropertyName("follow")] public FollowStatus? Follow { get; set; }

    /// <summary>The cluster's state in a pair of peers; null if it has never had a peer.</summary>
    [JsonPropertyName("peer")] public Peers.PeerStatus? Peer { get; set; }

    /// <summary>The state of the import or export; null while the spec has none and none is being cancelled.</summary>
    [JsonPropertyName("import")] public Imports.ImportStatus? Import { get; set; }

    /// <summary>The target of an in-place restore that has been resolved but not carried out yet.</summary>
    [JsonPropertyName("restoring")] public RestoreStatus? Restoring { get; set; }

    /// <summary>The last <c>spec.restoreTo.id</c> that was handled, so that no request runs twice.</summary>
    [JsonPropertyName("restoredTo")] public string? RestoredTo { get; set; }

    /// <summary>Major version of PostgreSQL of the volume. It differs from the spec's until a major upgrade has switched volumes.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; set; }

    /// <inheritdoc cref="Status.ComputeReport.Architecture"/>
    [JsonPropertyName("architecture")] public string? Architecture { get; set; }

    /// <summary>The last major upgrade; null if none is under way and none can be rolled back.</summary>
    [JsonPropertyName("upgrade")] public UpgradeStatus? Upgrade { get; set; }

    /// <summary>The volume whose identity the gateways have kept since before the first major upgrade; null: the current volume.</summary>
    [JsonPropertyName("gatewayVolume")] public GatewayVolumeStatus? GatewayVolume { get; set; }

    /// <summary>Identifies a cluster that is a copy of another one, and so holds back its subscriptions; null: it is none.</summary>
    [JsonPropertyName("copyId")] public string? CopyId { get; set; }

    /// <summary>How many volumes the cluster has had, including the current one; null means 1.</summary>
    [JsonPropertyName("storageGeneration")] public int? StorageGeneration { get; set; }
    [JsonPropertyName("service")] public string? Service { get; set; }

    /// <summary>Null if the cluster has no gateway.</summary>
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

    /// <summary>Which copies hold which pages; null while every copy holds every page and the spec asks for nothing else.</summary>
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
