using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>All that the plan of one branch depends on.</summary>
public sealed record BranchView
{
    public required DatabaseBranch Branch { get; init; }

    /// <summary>The cluster that <c>spec.cluster</c> names, or null if it does not exist or does not allow the branch.</summary>
    public required DatabaseCluster? Cluster { get; init; }

    public required OperatorOptions Options { get; init; }

    /// <summary>UTC, in whole seconds.</summary>
    public required DateTime Now { get; init; }

    public required Func<string> NewId { get; init; }

    public required Func<string> NewPassword { get; init; }

    /// <summary>Issues the certificate of a branch's volume. The arguments are the cluster's CA, the volume and its root volume.</summary>
    public required Func<IssuedCertificate, string, string, IssuedCertificate> NewCertificate { get; init; }

    /// <summary>Issues PostgreSQL's certificate for the gateways. It is not from the cluster's CA, so no client trusts it.</summary>
    public required Func<IssuedCertificate> NewServerCertificate { get; init; }

    /// <summary>The branch that <c>spec.parent</c> names, or null if there is none.</summary>
    public DatabaseBranch? Parent { get; init; }

    /// <summary>The branch that has the name of this one's trial (see <see cref="TrialPlan"/>), or null.</summary>
    public DatabaseBranch? Trial { get; init; }

    /// <summary>The snapshot that <c>spec.snapshot</c> names, or null if there is none.</summary>
    public DatabaseSnapshot? Snapshot { get; init; }

    /// <summary>The clusters whose <c>spec.bootstrap.branch</c> names this branch.</summary>
    public IReadOnlyList<DatabaseCluster> Copies { get; init; } = [];

    /// <summary>The name of a cluster whose claims still need this branch's pages. Claims can outlast their cluster's object.</summary>
    public string? ClaimsOfCopy { get; init; }

    /// <summary>The pods and Secrets with the branch's label, including those that an earlier branch of its name has left.</summary>
    public IReadOnlyList<V1Pod> Pods { get; init; } = [];

    public IReadOnlyList<V1Secret> Secrets { get; init; } = [];

    public IReadOnlyList<V1Secret> ParentSecrets { get; init; } = [];

    public IReadOnlyList<V1Secret> ClusterSecrets { get; init; } = [];

    /// <summary>The branches in storage that this object owns; null until storage has answered.</summary>
    public IReadOnlyList<Branch>? Stored { get; init; }

    /// <summary>The branches in storage that have the name of <see cref="Parent"/>; null until storage has answered.</summary>
    public IReadOnlyList<Branch>? StoredParent { get; init; }

    /// <summary>The branch of its name in storage that was made for another object; null: there is none.</summary>
    public Branch? Namesake { get; init; }

    /// <summary>The cluster's present volume; null: it has no claims.</summary>
    public VolumeLedger? Root { get; init; }

    public CallResult? Result { get; init; }

    /// <summary>The text that <c>spec.script</c> refers to, or why there is none. Read when <see cref="BranchPlan.NeedsScript"/>.</summary>
    public (string? Text, string? Problem) Script { get; init; }

    /// <summary>The pods' status reports, by pod name.</summary>
    public IReadOnlyDictionary<string, PodReport> Reports { get; init; } = new Dictionary<string, PodReport>();

    /// <summary>Nodes on which a pod of any cluster has fallen silent and none answers.</summary>
    public IReadOnlyList<string> SilentNodes { get; init; } = [];

    /// <summary>The nodes of its pods.</summary>
    public IReadOnlyList<V1Node> Nodes { get; init; } = [];

    /// <summary>Whether C's <c>char</c> is signed on the cluster's primary; null: the primary does not answer.</summary>
    public bool? CharIsSigned { get; init; }

    /// <summary>Whether a client waits at a gateway to which no agent of the branch is linked.</summary>
    public bool IsWanted { get; init; }

    /// <summary>The volume to which all gateways route the branch's clients. Null if there is none, or if the gateways disagree.</summary>
    public string? RoutedVolume { get; init; }

    public IReadOnlyList<Refusal> Refusals { get; init; } = [];
}
