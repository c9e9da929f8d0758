using System.Text.Json.Serialization;
using Redoubt.Control.Values;

namespace Redoubt.Control.Resources;

/// <summary>The desired state of a cluster.</summary>
public sealed class DatabaseClusterSpec
{
    [JsonPropertyName("postgres")] public PostgresSpec Postgres { get; set; } = new();
    [JsonPropertyName("database")] public ApplicationDatabaseSpec Database { get; set; } = new();

    /// <summary>The source of the superuser's password; null: Redoubt generates one.</summary>
    [JsonPropertyName("superuserSecret")] public PasswordSecretSpec? SuperuserSecret { get; set; }

    [JsonPropertyName("roles")] public IList<RoleSpec>? Roles { get; set; }
    [JsonPropertyName("databases")] public IList<FurtherDatabaseSpec>? Databases { get; set; }
    [JsonPropertyName("compute")] public ComputeSpec Compute { get; set; } = new();

    /// <summary>Number of read replicas. One of them takes over when the primary is gone.</summary>
    [JsonPropertyName("replicas")] public int Replicas { get; set; }

    /// <summary>Replicas that each stay at a past state. They do not count in <see cref="Replicas"/>.</summary>
    [JsonPropertyName("pointInTimeReplicas")] public IList<PointInTimeReplicaSpec>? PointInTimeReplicas { get; set; }

    /// <summary>Environment variables that tune the processes; see <see cref="Environments.TuningVariables"/>.</summary>
    [JsonPropertyName("settings")] public IDictionary<string, int>? Settings { get; set; }

    /// <summary>The gateways as they are written; <see cref="GatewayInForce"/> also knows what <see cref="SleepAfter"/> implies.</summary>
    [JsonPropertyName("gateway")] public GatewaySpec? Gateway { get; set; }

    /// <summary>How long the primary is idle before it sleeps, for example <c>5m</c>; null: it sleeps only on request.</summary>
    [JsonPropertyName("sleepAfter")] public string? SleepAfter { get; set; }
    [JsonPropertyName("storage")] public StorageSpec Storage { get; set; } = new();
    [JsonPropertyName("bootstrap")] public BootstrapSpec Bootstrap { get; set; } = new();

    /// <summary>
    /// Promotes a standby cluster permanently. <c>Complete</c> applies all archived WAL first, and <c>Now</c> only the WAL that has
    /// arrived. Null: the cluster keeps following. <c>Complete</c> also cuts an import over.
    /// </summary>
    [JsonPropertyName("promote")] public string? Promote { get; set; }

    /// <summary>For a cluster with a peer: the number of the term that <see cref="Promote"/> ends; null: the first term.</summary>
    [JsonPropertyName("promoteTerm")] public long? PromoteTerm { get; set; }

    [JsonPropertyName("peer")] public PeerSpec? Peer { get; set; }

    /// <summary>Asks for a handover to the peer. It has no effect in a later term than it names.</summary>
    [JsonPropertyName("demote")] public DemoteSpec? Demote { get; set; }

    /// <summary>The term in which a diverged cluster shall become its peer's standby, on a new volume.</summary>
    [JsonPropertyName("rejoin")] public long? Rejoin { get; set; }

    /// <summary>A PostgreSQL server into which the cluster is copied; null: none.</summary>
    [JsonPropertyName("export")] public ImportSpec? Export { get; set; }

    /// <summary>Asks for one in-place restore; null: none.</summary>
    [JsonPropertyName("restoreTo")] public RestoreToSpec? RestoreTo { get; set; }

    /// <summary>Consent to a major upgrade; null: none.</summary>
    [JsonPropertyName("upgrade")] public UpgradeSpec? Upgrade { get; set; }

    /// <summary>Where the cluster is archived continuously; null: nowhere.</summary>
    [JsonPropertyName("objectStore")] public ArchiveSpec? ObjectStore { get; set; }

    /// <summary>Length of the PITR window, for example <c>35d</c>; null: everything since the archive began is kept.</summary>
    [JsonPropertyName("retention")] public string? Retention { get; set; }
    [JsonPropertyName("tls")] public TlsSpec Tls { get; set; } = new();
    [JsonPropertyName("scheduling")] public SchedulingSpec? Scheduling { get; set; }

    /// <summary>Labels and annotations that all pods get in addition to Redoubt's own.</summary>
    [JsonPropertyName("podMetadata")] public PodMetadataSpec? PodMetadata { get; set; }

    /// <summary>Labels and annotations that Services, Secrets and claims get in addition to Redoubt's own.</summary>
    [JsonPropertyName("inheritedMetadata")] public PodMetadataSpec? InheritedMetadata { get; set; }

    [JsonPropertyName("services")] public IList<ServiceSpec>? Services { get; set; }

    /// <summary>Annotations of the pods' ServiceAccount, with which a cloud provider gives the pods an IAM role.</summary>
    [JsonPropertyName("serviceAccountAnnotations")] public IDictionary<string, string>? ServiceAccountAnnotations { get; set; }
    [JsonPropertyName("images")] public ImagesSpec Images { get; set; } = new();
    [JsonPropertyName("monitoring")] public MonitoringSpec Monitoring { get; set; } = new();

    /// <summary>When outdated pods may be replaced; null: at any time.</summary>
    [JsonPropertyName("maintenance")] public MaintenanceSpec? Maintenance { get; set; }

    /// <summary>Whether the operator leaves the cluster as it is, whatever happens to it.</summary>
    [JsonPropertyName("paused")] public bool Paused { get; set; }

    /// <summary><c>Retain</c> or <c>Delete</c>: what happens to volumes and passwords when the cluster is deleted.</summary>
    [JsonPropertyName("deletionPolicy")] public string DeletionPolicy { get; set; } = "Retain";

    /// <summary>The history window; null: storage keeps past states for about a minute.</summary>
    [JsonPropertyName("history")] public HistorySpec? History { get; set; }

    /// <summary><see cref="Retention"/> in hours; null without one.</summary>
    public int? RetentionHours() => Retention is null ? null : (int)Duration.Parse(Retention).Length.TotalHours;

    /// <summary>The gateways that the cluster has; null: none.</summary>
    public GatewaySpec? GatewayInForce() => Gateway ?? (SleepAfter is null ? null : new GatewaySpec());

    /// <summary>The parsed <see cref="SleepAfter"/>; null if that is not set.</summary>
    public TimeSpan? SleepDelay() => SleepAfter is null ? null : Duration.Parse(SleepAfter).Length;

    /// <summary>Clears the members that name Secrets and Services. A copy of a cluster gets its own passwords and addresses.</summary>
    internal void RemoveAccess()
    {
        SuperuserSecret = null;
        Database.PasswordSecret = null;
        Services = null;
        foreach (var role in Roles ?? [])
        {
            role.PasswordSecret = null;
            role.ConnectionSecret = null;
        }
    }

    /// <summary>Clears the members about a peer. A copy of a cluster inherits neither its source's peer nor its terms.</summary>
    internal void RemovePeer()
    {
        Peer = null;
        Demote = null;
        PromoteTerm = null;
        Rejoin = null;
    }
}
