using System.Globalization;

namespace Redoubt.Operator.Planning;

/// <summary>Names, labels and annotations of what the operator makes for a cluster.</summary>
public static class Names
{
    public const string ClusterLabel = "redoubt.dev/cluster";
    public const string RoleLabel = "redoubt.dev/role";
    public const string IndexLabel = "redoubt.dev/index";
    public const string ZoneLabel = "redoubt.dev/zone";
    public const string VolumeLabel = "redoubt.dev/volume";
    public const string ScheduleLabel = "redoubt.dev/schedule";

    /// <summary>On storage pods that copy pages from another cluster: its name. That one's storage lets them in.</summary>
    public const string SourceLabel = "redoubt.dev/source";

    /// <summary>On a claim that is made for the volume of a major upgrade, until the cluster has switched to it.</summary>
    public const string ReservedLabel = "redoubt.dev/reserved";

    /// <summary>On the claims of an upgraded or cloned volume that still lacks pages: <c>status.restore</c>, for a lost status.</summary>
    public const string RestoreAnnotation = "redoubt.dev/restore";

    /// <summary>On the claims of a cluster that has a history window without <c>spec.history</c>.</summary>
    public const string DefaultHistoryAnnotation = "redoubt.dev/default-history";

    /// <summary>On the pod of a history command, in place of <see cref="ClusterLabel"/>.</summary>
    public const string HistoryOfLabel = "redoubt.dev/history-of";
    public const string ShapeLabel = "redoubt.dev/shape";
    public const string PodLabel = "redoubt.dev/pod";
    public const string ManagedByLabel = "app.kubernetes.io/managed-by";
    public const string ManagedBy = "redoubt-operator";
    public const string SpecHashAnnotation = "redoubt.dev/spec-hash";

    /// <summary>Hash of the ConfigMap, on the compute pod: a change of a pod makes the kubelet renew its mounts at once.</summary>
    public const string ConfigHashAnnotation = "redoubt.dev/config-hash";

    /// <summary>On a claim: the node of its last pod, where Kubernetes has not noted that one.</summary>
    public const string NodeAnnotation = "redoubt.dev/node";

    /// <summary>How many compute pods before this one ended soon after their start, in a row.</summary>
    public const string AttemptAnnotation = "redoubt.dev/attempt";

    /// <summary>Which operator looks after the cluster, and when it last said so.</summary>
    public const string OperatorAnnotation = "redoubt.dev/operator";

    /// <summary>Hash of the configuration that a compute pod was started with.</summary>
    public const string StartConfigAnnotation = "redoubt.dev/start-config-hash";

    /// <summary>Hash of the passwords that a compute pod was last told to take.</summary>
    public const string SecretsHashAnnotation = "redoubt.dev/secrets-hash";

    /// <summary>On Secrets with certificates: when they are renewed, of which authority and volume they are, and when an authority that is trusted may sign.</summary>
    public const string RenewAnnotation = "redoubt.dev/renew-at";
    public const string SignerAnnotation = "redoubt.dev/signer";
    public const string TrustedAnnotation = "redoubt.dev/signs-from";

    /// <summary>How many compute pods before this one were replaced for their silence, in a row.</summary>
    public const string SilenceAnnotation = "redoubt.dev/silences";
    public const string Finalizer = "redoubt.dev/cluster";
    public const string SnapshotFinalizer = "redoubt.dev/snapshot";

    /// <summary>On a primary: its number; of a replica that became it, the number that a new pod would have had in its place.</summary>
    public const string TurnAnnotation = "redoubt.dev/turn";

    /// <summary>On a replica that became the primary: when.</summary>
    public const string PromotedAnnotation = "redoubt.dev/promoted-at";

    /// <summary>On a cluster, by its users: the pod that shall be the primary. A replica of that name takes over; any other name has no effect.</summary>
    public const string PrimaryAnnotation = "redoubt.dev/primary";

    /// <summary>On a replica: <c>yes</c> while it is near enough to the primary for those who read through <c>-ro</c>, else <c>no</c>.</summary>
    public const string FreshLabel = "redoubt.dev/fresh";

    /// <summary>On a gateway or a compute: <c>no</c> while it is silent and another pod can take its clients, else <c>yes</c>.</summary>
    public const string ReachableLabel = "redoubt.dev/reachable";

    /// <summary>On the pod that brings the log of another cluster's archive, in place of a primary: <c>yes</c>; <c>no</c> makes it the primary.</summary>
    public const string FollowLabel = "redoubt.dev/follow";

    /// <summary>What a pod was made as; unlike its role it never changes.</summary>
    public const string ComponentLabel = "app.kubernetes.io/component";
    public const string Storage = "storage";

    /// <summary>Roles of the pod and the claim that a copy moves to, and of those that it does not need any more.</summary>
    public const string Successor = "successor", Leaving = "leaving";

    /// <summary>Role of the primary's pod; component of every pod with a PostgreSQL.</summary>
    public const string Compute = "compute";

    /// <summary>Role of a compute pod that follows the log and answers reads. It becomes the primary when this changes.</summary>
    public const string Replica = "replica";

    /// <summary>Role and component of a point-in-time replica's pod, so that nothing that selects computes finds it.</summary>
    public const string PointInTime = "point-in-time";

    /// <summary>Role of a branch's pod, which has no <see cref="ClusterLabel"/>.</summary>
    public const string Branch = "branch";

    /// <summary>Role of a change stream's pod, which has no <see cref="ClusterLabel"/>; also the container that publishes.</summary>
    public const string Stream = "stream";

    /// <summary>Role of the pod in which the plugin runs a history command.</summary>
    public const string History = "history";

    /// <summary>Role of a pod that holds clients' sessions in front of the primary.</summary>
    public const string Gateway = "gateway";

    /// <summary>Role of the pod that upgrades a temporary branch to a newer major version.</summary>
    public const string Upgrade = "upgrade";

    /// <summary>Role of a pod that holds the place of a storage pod of the upgraded volume.</summary>
    public const string Reserve = "reserve";

    /// <summary>Role of the pod that tries extension images out.</summary>
    public const string ExtensionCheck = "extensions";

    /// <summary>Container that brings the agent to an image that somebody else has built.</summary>
    public const string Agent = "agent";

    /// <summary>Role of the pod that finds a moment in an archive.</summary>
    public const string Restore = "restore";

    /// <summary>
    /// What is of one volume (claims, storage pods, their certificates) gets new names each time that the cluster is put back to an earlier moment, because what it was until then is kept.
    /// No cluster's name ends so that the two could meet.
    /// </summary>
    private static string OfVolume(string name, int generation) => generation == 1 ? name : $"{name}-v{generation.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>How many volumes a cluster has had, with the one that it has.</summary>
    public static int StorageGeneration(Control.Resources.DatabaseCluster cluster) => cluster.Status?.StorageGeneration ?? 1;

    /// <summary>The generation whose Secret has the gateways' certificates, and the one that clients see. A major upgrade keeps it.</summary>
    public static int GatewayGeneration(Control.Resources.DatabaseCluster cluster) => cluster.Status?.GatewayVolume?.StorageGeneration ?? StorageGeneration(cluster);

    /// <summary>The host name of a copy, and its pod and claim until it moves.</summary>
    public static string StoragePod(string cluster, int index, int generation = 1) => $"{OfVolume(cluster + "-storage", generation)}-{index.ToString(CultureInfo.InvariantCulture)}";

    public static string ComputePod(string cluster, long generation) => $"{cluster}-compute-{generation.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Generation of a compute pod by its name, 0 for any other name.</summary>
    public static long ComputeGeneration(string cluster, string pod) =>
        pod.StartsWith(cluster + "-compute-", StringComparison.Ordinal)
        && long.TryParse(pod.AsSpan(cluster.Length + "-compute-".Length), NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : 0;

    /// <summary>Orders compute pods by when they became the primary, or were made to be.</summary>
    public static long Turn(string cluster, k8s.Models.V1Pod pod) =>
        long.TryParse(pod.Metadata.Annotation(TurnAnnotation), NumberStyles.None, CultureInfo.InvariantCulture, out var turn) ? turn : ComputeGeneration(cluster, pod.Metadata.Name);

    /// <summary>The generation of the volume that a storage pod or its claim is of; 0 for any other name.</summary>
    public static int StorageGeneration(string cluster, string pod)
    {
        string begin = cluster + "-storage-";
        if (!pod.StartsWith(begin, StringComparison.Ordinal))
        {
            return 0;
        }

        var rest = Moves.CopyDisks.FirstName(pod[begin.Length..]).AsSpan();
        return rest.IndexOf('-') is var end and > 0 && rest[0] == 'v' ? int.TryParse(rest[1..end], NumberStyles.None, CultureInfo.InvariantCulture, out int generation) ? generation : 0
            : int.TryParse(rest, NumberStyles.None, CultureInfo.InvariantCulture, out _) ? 1 : 0;
    }

    /// <summary>Begins the name, in storage, of each snapshot that an operator has asked for.</summary>
    public const string StoredSnapshotPrefix = Control.Resources.DatabaseSnapshot.StoredPrefix;

    public static string StoredSnapshot(Control.Resources.DatabaseSnapshot snapshot) => snapshot.StoredName();

    public static string StorageService(string cluster) => cluster + "-storage";
    public static string ReadWriteService(string cluster) => cluster + "-rw";

    /// <summary>Leads to replicas.</summary>
    public static string ReadOnlyService(string cluster) => cluster + "-ro";

    /// <summary>Leads to every PostgreSQL, the primary's too.</summary>
    public static string ReadService(string cluster) => cluster + "-r";

    /// <summary>Pod and Service of a point-in-time replica.</summary>
    public static string PointInTimeReplica(string cluster, string entry) => $"{cluster}-{Control.Resources.PointInTimeReplicaSpec.Prefix}{entry}";

    /// <summary>Leads to the gateways; also the name of their budget and their NetworkPolicy.</summary>
    public static string GatewayService(string cluster) => cluster + "-gateway";

    /// <summary>Names every gateway, for the agents and for other gateways.</summary>
    public static string GatewayLinkService(string cluster) => cluster + "-gateway-links";

    /// <summary>Leads to the gateways' port that serves only branches.</summary>
    public static string BranchService(string cluster) => cluster + "-branches";
    public static string GatewayPod(string cluster, int number) => $"{cluster}-gateway-{number.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>The host whose addresses are those of all gateways.</summary>
    public static string LinkHost(Control.Resources.DatabaseCluster cluster) =>
        $"{GatewayLinkService(cluster.Metadata.Name)}.{cluster.Metadata.NamespaceProperty}.svc";

    /// <summary>The host that the Secrets lead to: the gateways' where the cluster has them.</summary>
    public static string ClientHost(Control.Resources.DatabaseCluster cluster) =>
        $"{(cluster.Spec.GatewayInForce() is null ? ReadWriteService(cluster.Metadata.Name) : GatewayService(cluster.Metadata.Name))}.{cluster.Metadata.NamespaceProperty}.svc";

    /// <summary>The budget of the primary and the replicas.</summary>
    public static string ReplicaBudget(string cluster) => cluster + "-replica";
    public static string SuperuserSecret(string cluster) => cluster + "-superuser";
    public static string AppSecret(string cluster) => cluster + "-app";
    /// <summary>By what clients reach the database: inside Kubernetes, and through <c>kubectl port-forward</c>.</summary>
    public static IReadOnlyList<string> Hosts(string cluster, string ns) =>
        [.. ((string[])[ReadWriteService(cluster), ReadOnlyService(cluster), ReadService(cluster)]).SelectMany(s => ServiceHosts(s, ns)),
            "localhost", "127.0.0.1", "::1"];

    /// <summary>The names of a Service.</summary>
    public static string[] ServiceHosts(string service, string ns) => [$"{service}.{ns}.svc", service, $"{service}.{ns}", $"{service}.{ns}.svc.cluster.local"];

    /// <summary>The names of the Service that serves only branches. The first is in their Secrets.</summary>
    public static string[] BranchHosts(Control.Resources.DatabaseCluster cluster) =>
        ServiceHosts(BranchService(cluster.Metadata.Name), cluster.Metadata.NamespaceProperty);

    /// <summary>The user name that selects a branch there. A shared gateway needs the cluster too.</summary>
    public static string BranchUser(Control.Resources.DatabaseCluster cluster, string role, string branch) =>
        $"{role}.{branch}{(cluster.Status?.Gateway?.StoragePool is not null ? $".{cluster.Metadata.Name}.{cluster.Metadata.NamespaceProperty}" : "")}";

    public static string AuthoritySecret(string cluster) => cluster + "-ca";

    /// <summary>cert-manager's Certificate for PostgreSQL, and the Secret that comes of it.</summary>
    public static string ServerCertificate(string cluster) => cluster + "-server";
    public static string TlsSecret(string cluster, int generation = 1) => OfVolume(cluster + "-tls", generation);

    /// <summary>Whether a name is that of <see cref="TlsSecret"/> for any generation.</summary>
    public static bool IsTlsSecret(string cluster, string name) =>
        name == TlsSecret(cluster, int.TryParse(name.AsSpan(name.LastIndexOf('v') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int generation) ? generation : 1);
    public static string PostgresConfig(string cluster) => cluster + "-postgres";
    public static string RestoreObject(string cluster, int generation = 1) => OfVolume(cluster + "-restore", generation);
    public static string ArchiveCheck(string cluster) => cluster + "-earlier";
    public static string Membership(string cluster, int generation = 1) => OfVolume(cluster + "-membership", generation);
    public static string ServiceAccount(string cluster) => cluster;

    /// <summary>An object's name as a label value, which may have 63 characters: a longer one is cut, and ends in a hash of the whole.</summary>
    public static string LabelValue(string name) => name.Length <= 63 ? name : $"{name[..46]}_{Builders.PodParts.Hash(name)}";

    /// <summary>Labels of every object of a cluster.</summary>
    public static Dictionary<string, string> Labels(string cluster, string? role = null)
    {
        var labels = new Dictionary<string, string>
        {
            ["app.kubernetes.io/name"] = "redoubt",
            ["app.kubernetes.io/instance"] = cluster,
            [ManagedByLabel] = ManagedBy,
            [ClusterLabel] = cluster,
        };
        if (role is not null)
        {
            labels[ComponentLabel] = role;
            labels[RoleLabel] = role;
        }

        return labels;
    }

    /// <summary>Labels that select every pod with a PostgreSQL.</summary>
    public static Dictionary<string, string> ComputeSelector(string cluster, string component = Compute) =>
        new() { [ClusterLabel] = cluster, [ComponentLabel] = component };

    /// <summary>Labels that select the pods of a role.</summary>
    public static Dictionary<string, string> Selector(string cluster, string? role = null)
    {
        var labels = new Dictionary<string, string> { [ClusterLabel] = cluster };
        if (role is not null)
        {
            labels[RoleLabel] = role;
        }

        return labels;
    }
}
