namespace Redoubt.Control.Status;

/// <summary>Phases of a cluster. The operator may add a reason: <c>Degraded: segments</c>.</summary>
public static class ClusterPhases
{
    /// <summary>The primary is not ready yet.</summary>
    public const string Starting = "Starting";

    /// <summary>The cluster serves and all copies are complete.</summary>
    public const string Ready = "Ready";

    /// <summary>The idle primary is stopped; a client of the gateway wakes it.</summary>
    public const string Sleeping = "Sleeping";

    /// <summary>The cluster serves clients, but a storage copy or a replica is missing or behind.</summary>
    public const string Degraded = "Degraded";

    /// <summary>The cluster has served clients before, but cannot now.</summary>
    public const string Unavailable = "Unavailable";

    /// <summary>Kubernetes only: something keeps a new cluster from starting.</summary>
    public const string Waiting = "Waiting";

    /// <summary>Kubernetes only: an in-place restore is in progress.</summary>
    public const string Restoring = "Restoring";

    /// <summary>Kubernetes only: storage pods are being created.</summary>
    public const string Creating = "Creating";

    /// <summary>Kubernetes only: a pod is starting for a sleeping primary, and the gateways keep its clients waiting.</summary>
    public const string Waking = "Waking";

    /// <summary>Kubernetes only: a new primary takes over.</summary>
    public const string Recovering = "Recovering";

    /// <summary>Kubernetes only: storage is being upgraded while the cluster serves, or a major upgrade has paused the cluster.</summary>
    public const string Upgrading = "Upgrading";

    /// <summary>Kubernetes only: a standby cluster serves reads.</summary>
    public const string Following = "Following";

    /// <summary>Kubernetes only: an import has not been cut over, and the cluster serves reads.</summary>
    public const string Importing = "Importing";

    /// <summary>Kubernetes only: the resource is being deleted.</summary>
    public const string Deleting = "Deleting";

    /// <summary>Local only: a process that the cluster needs cannot start.</summary>
    public const string Failed = "Failed";

    /// <summary>Local only: no supervisor runs.</summary>
    public const string Stopped = "Stopped";
}
