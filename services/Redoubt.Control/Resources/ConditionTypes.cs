namespace Redoubt.Control.Resources;

/// <summary>Types of the conditions in the status of a cluster.</summary>
public static class ConditionTypes
{
    /// <summary>PostgreSQL accepts connections and commits.</summary>
    public const string Ready = "Ready";

    /// <summary>Every segment of every group is complete.</summary>
    public const string StorageHealthy = "StorageHealthy";

    /// <summary>Every group has at least a write quorum of segments that accept WAL.</summary>
    public const string WriteQuorum = "WriteQuorum";

    /// <summary>The operator is bringing the cluster to what its spec asks for.</summary>
    public const string Progressing = "Progressing";

    /// <summary>Something needs attention, or is healing by itself but weakens the cluster meanwhile.</summary>
    public const string Degraded = "Degraded";

    /// <summary>PostgreSQL accepts every parameter of the spec.</summary>
    public const string ParametersValid = "ParametersValid";

    /// <summary>Commits reach the object store. Present only on a cluster that has one.</summary>
    public const string Archiving = "Archiving";

    /// <summary>Present only while the cluster, as a restored copy, holds back its logical replication subscriptions.</summary>
    public const string SubscriptionsHeld = "SubscriptionsHeld";

    /// <summary>Present only while indexes need a rebuild because a collation's version has changed.</summary>
    public const string CollationMismatch = "CollationMismatch";

    /// <summary>Present only while pgshim has turned a feature off in the image's build of PostgreSQL.</summary>
    public const string FeaturesDisabled = "FeaturesDisabled";

    /// <summary>Present only while a password or a declared object, changed by SQL, differs from the spec or the Secrets.</summary>
    public const string ChangedBySql = "ChangedBySql";

    /// <summary>A custom query or its file fails on the primary. It is absent otherwise.</summary>
    public const string CustomMetricsFailing = "CustomMetricsFailing";

    /// <summary>A storage disk was rolled back to an older state. Present for a day, or until the disk counts in quorums again.</summary>
    public const string StorageRolledBack = "StorageRolledBack";

    /// <summary>Present only while the cluster keeps a branch, a snapshot, a volume or a slot that has no Kubernetes object.</summary>
    public const string Orphans = "Orphans";

    /// <summary>The volumes would grow if they ran short of space. Present only with <c>spec.storage.autoGrow</c>.</summary>
    public const string VolumesCanGrow = "VolumesCanGrow";

    /// <summary>The target of the import or export takes the writes. Present only on a cluster that has one.</summary>
    public const string CutOver = "CutOver";

    /// <summary>A major upgrade is advancing; false: it needs somebody. Only while the spec has another version than the volume.</summary>
    public const string MajorUpgrade = "MajorUpgrade";

    /// <summary>Present only while a rolling update of a cluster or a pool waits.</summary>
    public const string RolloutPending = "RolloutPending";

    /// <summary>Nothing shortens the history window. Present only with <c>spec.history</c>.</summary>
    public const string HistoryWindow = "HistoryWindow";

    /// <summary>The cluster survives the loss that its copies promise. Present only with several copies.</summary>
    public const string FaultTolerant = "FaultTolerant";

    /// <summary>A gateway accepts connections. Present only on a cluster that has gateways.</summary>
    public const string GatewayReady = "GatewayReady";

    /// <summary>On every kind of resource, and only while true: the object does not match its spec yet, and needs no help.</summary>
    public const string Reconciling = "Reconciling";

    /// <summary>On every kind of resource, and only while true: the object does not match its spec, and somebody has to act.</summary>
    public const string Stalled = "Stalled";

    /// <summary>The conditions that every cluster has.</summary>
    public static readonly IReadOnlyList<string> All = [Ready, StorageHealthy, WriteQuorum, ParametersValid, Progressing, Degraded];

    /// <summary>Present while the operator retries a search in an archive that has failed.</summary>
    public const string ArchiveSearchFailed = "ArchiveSearchFailed";
}
