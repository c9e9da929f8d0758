using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Retention;

/// <summary>
/// Keeps the objects that may outlive a cluster in line with <c>spec.deletionPolicy</c>. Unlike the builders, it also covers objects that
/// are no longer applied (of earlier volumes or removed roles), and a policy that changes just before the deletion.
/// </summary>
internal static class RetentionPlan
{
    /// <summary>Runs after the plan's applies, whose versions a patch would outdate.</summary>
    public static void Plan(PlanDraft draft)
    {
        Disown(draft);
        var applied = draft.Steps.OfType<PlanStep.Apply>()
            .Select(a => (a.Object is V1PersistentVolumeClaim ? ResourceType.Claims : ResourceType.Of(a.Object), a.Object.Metadata.Name))
            .ToHashSet();
        var snapshots = (draft.Snapshot.Snapshots ?? []).Where(s => s.Metadata.Label(Names.ManagedByLabel) == Names.ManagedBy);
        var objects = draft.Snapshot.Claims.Select(c => (Type: ResourceType.Claims, c.Metadata))
            .Concat(Secrets(draft).Select(s => (Type: ResourceType.Secrets, s.Metadata)))
            .Concat(snapshots.Select(s => (Type: ResourceType.DatabaseSnapshots, s.Metadata)));
        foreach (var (type, metadata) in objects.Where(o => IsOwnerless(o.Metadata) && !applied.Contains((o.Type, o.Metadata.Name))))
        {
            if (Owners.NotPruned.Where(a => metadata.Annotation(a.Key) is null).ToDictionary() is { Count: > 0 } missing)
            {
                draft.Steps.Add(new PlanStep.Annotate(type, draft.Key(metadata.Name), missing, "Argo CD must not prune it"));
            }
        }
    }

    /// <summary>Ends a deletion: garbage collection must find exactly the Secrets that the policy gives up. True when done.</summary>
    public static bool Settle(PlanDraft draft)
    {
        int before = draft.Steps.Count;
        Disown(draft);
        foreach (var secret in Secrets(draft).Where(s => Deletes(draft) && !Owners.Include(s.Metadata, draft.Cluster)))
        {
            draft.Steps.Add(new PlanStep.Delete(
                ResourceType.Secrets, ObjectKey.Of(secret), secret.Metadata.Uid, null, "the cluster is deleted with its data"));
        }

        return draft.Steps.Count == before;
    }

    private static bool Deletes(PlanDraft draft) => draft.Spec.DeletionPolicy == "Delete";

    private static bool IsOwnerless(V1ObjectMeta metadata) => metadata is { DeletionTimestamp: null, OwnerReferences: null or [] };

    private static void Disown(PlanDraft draft)
    {
        foreach (var secret in Secrets(draft).Where(s => !Deletes(draft) && Owners.Include(s.Metadata, draft.Cluster)))
        {
            draft.Steps.Add(new PlanStep.Disown(ResourceType.Secrets, ObjectKey.Of(secret), "spec.deletionPolicy is Retain"));
        }
    }

    /// <summary>The Secrets that the operator made. Labels do not tell: cert-manager's Secret and users' copies have them too.</summary>
    private static IEnumerable<V1Secret> Secrets(PlanDraft draft)
    {
        var cluster = draft.Cluster;
        HashSet<string> names = [cluster.SuperuserSecret(), cluster.AppSecret(), cluster.RolesSecret(), Names.AuthoritySecret(draft.Name)];
        return draft.Snapshot.Secrets.Where(s => s.Metadata.DeletionTimestamp is null
            && (names.Contains(s.Metadata.Name) || Names.IsTlsSecret(draft.Name, s.Metadata.Name)));
    }
}
