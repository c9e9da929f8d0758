using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Planning.Tenants;

namespace Redoubt.Operator.Reconcile;

/// <summary>The label, finalizer and advice for each kind of resource that owns objects of the operator.</summary>
/// <param name="Label">The label with the owner's name on each of its objects.</param>
/// <param name="Finalizer">The operator's finalizer on the owner.</param>
/// <param name="NameTaken">Ends the sentence about an object of somebody else's whose name the owner needs.</param>
internal sealed record OwnerKind(string Label, string Finalizer, string NameTaken)
{
    public static OwnerKind Of(IKubernetesObject<V1ObjectMeta> owner) => owner switch
    {
        DatabaseBranch => new(
            BranchNames.BranchLabel, BranchNames.Finalizer, "does not belong to this branch: choose another name for the branch"),
        DatabaseSnapshot => new(Names.ClusterLabel, Names.SnapshotFinalizer, "does not belong to this snapshot"),
        StoragePool => new(PoolNames.Label, PoolNames.Finalizer, "does not belong to this pool: delete it, or choose another name"),
        ChangeStream => new(
            StreamNames.StreamLabel, StreamNames.Finalizer,
            "does not belong to this stream: delete it, or choose another name for the stream"),
        _ => new(
            Names.ClusterLabel, Names.Finalizer, "does not belong to this cluster: delete it, or choose another name for the cluster"),
    };
}
