using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Sleep;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning;

/// <summary>All that the planner looks at: the cluster, what exists for it, what its processes say, and the time.</summary>
public sealed record ClusterSnapshot
{
    public required DatabaseCluster Cluster { get; init; }
    public required OperatorOptions Options { get; init; }

    /// <summary>UTC.</summary>
    public required DateTime Now { get; init; }

    /// <summary>Makes a password or key; asked only for Secrets that do not exist.</summary>
    public required Func<string> NewPassword { get; init; }

    /// <summary>Makes a certificate authority of a name.</summary>
    public required Func<string, IssuedCertificate> NewAuthority { get; init; }

    /// <summary>Makes a certificate that an authority signs, for a role, a volume, and the gateway volume if that is another.</summary>
    public required Func<IssuedCertificate, string, string, string?, IssuedCertificate> NewCertificate { get; init; }

    /// <summary>The same for a branch's volume in a root.</summary>
    public required Func<IssuedCertificate, string, string, IssuedCertificate> NewBranchCertificate { get; init; }

    /// <summary>Makes the certificate of a server that clients know by these names and addresses.</summary>
    public required Func<IssuedCertificate, IReadOnlyList<string>, IssuedCertificate> NewServerCertificate { get; init; }

    /// <summary>What <c>spec.bootstrap.snapshot</c> names; null: it is not there.</summary>
    public DatabaseSnapshot? SourceSnapshot { get; init; }

    /// <summary>What <c>spec.bootstrap.branch</c> names; null: it is not there.</summary>
    public DatabaseBranch? SourceBranch { get; init; }

    /// <summary>The cluster's own branches.</summary>
    public IReadOnlyList<DatabaseBranch> Branches { get; init; } = [];

    /// <summary>False until the branches have been listed: <see cref="Branches"/> and <see cref="SourceBranch"/> may lack some.</summary>
    public bool KnowsBranches { get; init; } = true;

    /// <summary>Whether what branches share was ever made for the cluster. It stays, so that nothing changes with each last branch.</summary>
    public bool HadBranches { get; init; }

    /// <summary>The cluster's change streams.</summary>
    public IReadOnlyList<ChangeStream> Streams { get; init; } = [];

    /// <summary>The streams have not been listed yet, and the cluster's ConfigMap says that it has one.</summary>
    public bool WasLogicalForUnlistedStreams { get; init; }

    /// <summary>The pool that it asks for and those that have its copies, as far as they exist.</summary>
    internal IReadOnlyList<StoragePool> Pools { get; init; } = [];

    /// <summary>What a pool's rules need to know about the cluster's namespace.</summary>
    internal NamespaceFacts NamespaceFacts { get; init; } = new();

    /// <summary>Neither the spec nor the status has a number of copies; filled in by <see cref="Origins.CopiesPlan"/>.</summary>
    public bool HasDefaultCopies { get; init; }

    /// <summary>The gateways of the pool that it asks for, and of the one that serves it.</summary>
    internal IReadOnlyList<SharedGatewayPod> SharedGateways { get; init; } = [];

    /// <summary>Whether it has what leads to copies in a pool.</summary>
    public bool HadPool { get; init; }

    /// <summary>Whether DNS would lead to its copies in a pool; null: that is being checked.</summary>
    public bool? ResolvesPooledCopies { get; init; } = true;

    /// <summary>Whether what streams share was ever made for the cluster.</summary>
    public bool HadStreams { get; init; }

    /// <summary>The cluster that it is of, with the volume that has it; null: it is not there.</summary>
    public DatabaseCluster? SourceCluster { get; init; }

    /// <summary>Protection groups that the spec asks for, when the volume has another number; filled in by <see cref="VolumeView"/>.</summary>
    public int? WantedGroups { get; init; }

    /// <summary>The spec as it is written, when the volume has another major version; filled in by <see cref="VolumeView"/>.</summary>
    public DatabaseClusterSpec? WantedSpec { get; init; }
    public int? WantedVersion => WantedSpec?.Postgres.Version;

    /// <summary>Names of the standby clusters that follow its volume, as far as this operator sees them.</summary>
    public IReadOnlyList<string> Standbys { get; init; } = [];

    /// <summary>How each <see cref="ClusterPlan.Call"/> last ended, by its subject. A new operator makes them again.</summary>
    public IReadOnlyDictionary<string, CallResult> StorageResults { get; init; } = new Dictionary<string, CallResult>();

    /// <summary>The cluster's own snapshots; null while they are not known.</summary>
    public IReadOnlyList<DatabaseSnapshot>? Snapshots { get; init; }

    /// <summary>Snapshots of this cluster, of any of its volumes, from which other clusters still copy pages.</summary>
    public IReadOnlyList<RestoreStatus> CopiedByOthers { get; init; } = [];

    /// <summary>Volumes whose pages are needed by a cluster that is not back from a backup yet.</summary>
    public IReadOnlyList<string> AwaitedVolumes { get; init; } = [];

    /// <summary>Kept volumes whose storage has to run, because it has not listed its snapshots yet.</summary>
    public IReadOnlyList<(string Id, int? StorageGeneration)> UnlistedVolumes { get; init; } = [];

    public IReadOnlyList<V1Pod> Pods { get; init; } = [];

    /// <summary>The pods that the plugin has made for history commands.</summary>
    public IReadOnlyList<V1Pod> HistoryPods { get; init; } = [];
    public IReadOnlyList<V1PersistentVolumeClaim> Claims { get; init; } = [];
    /// <summary>Those that <see cref="Claims"/> are bound to; empty when the operator may not see them.</summary>
    public IReadOnlyList<V1PersistentVolume> Volumes { get; init; } = [];

    public IReadOnlyList<V1Secret> Secrets { get; init; } = [];

    /// <summary>The user's Secrets that the spec names, as far as they have been read. Null stands for one that does not exist.</summary>
    public IReadOnlyDictionary<string, V1Secret?> UserSecrets { get; init; } = new Dictionary<string, V1Secret?>();

    public IReadOnlyList<V1Service> Services { get; init; } = [];

    /// <summary>All nodes; empty when the operator may not see nodes.</summary>
    public IReadOnlyList<V1Node> Nodes { get; init; } = [];
    public IReadOnlyList<V1StorageClass> StorageClasses { get; init; } = [];

    /// <summary>By name of the pod.</summary>
    public IReadOnlyDictionary<string, PodReport> Reports { get; init; } = new Dictionary<string, PodReport>();

    /// <summary>By name of the gateway's pod; they are asked only while <see cref="ClusterPlan.WatchesGateways"/>.</summary>
    public IReadOnlyDictionary<string, GatewayAnswer> Gateways { get; init; } = new Dictionary<string, GatewayAnswer>();

    /// <summary>Storage pods of any cluster that answer, but late, by name of their node: witnesses of a node that starves.</summary>
    public IReadOnlyDictionary<string, int> SlowStorage { get; init; } = new Dictionary<string, int>();

    /// <summary>Whether an operator upgrade may begin to roll the cluster.</summary>
    internal Rollouts.RolloutTurn Turn { get; init; }

    /// <summary>Filled in by <see cref="Rollouts.ClusterRollout"/>; null: no rollout is held back.</summary>
    internal Rollouts.RolloutHold? Hold { get; init; }

    /// <summary>What the API server refused when it was last asked.</summary>
    public IReadOnlyList<Refusal> Refusals { get; init; } = [];

    /// <summary>Hashes of pod specs that the server has said it would take; null: every one.</summary>
    public IReadOnlySet<string>? AcceptedPods { get; init; }

    /// <summary>Passwords that went out of Secrets since this operator started, by name of the Secret.</summary>
    public IReadOnlyDictionary<string, string> LostPasswords { get; init; } = new Dictionary<string, string>();
}
