using k8s.Models;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Plans one storage pool, as a pure function without I/O.</summary>
internal static class PoolPlanner
{
    public static PoolDraft Plan(PoolView view)
    {
        var draft = PoolRollout.Plan(view, PlanPool);

        // The figures come last, because they are kept only if nothing else in the status has changed.
        draft.Status = draft.Status is null ? null : PoolSpace.AddTo(draft.Status, draft);
        return draft;
    }

    private static PoolDraft PlanPool(PoolView view)
    {
        var (draft, pool) = (new PoolDraft(view), view.Pool);
        if (pool.DeletionTimestamp() is not null && !pool.HasFinalizer(PoolNames.Finalizer))
        {
            return draft;
        }

        if (draft is { IsEnding: true, Nodes.Count: 0 })
        {
            End(draft);
            return draft;
        }

        if (!pool.HasFinalizer(PoolNames.Finalizer) || OperatorClaim.IsDue(pool, view.Options.Name, view.Now))
        {
            draft.Steps.Add(new PlanStep.SetFinalizer(true, new OperatorClaim(view.Options.Name, view.Now).ToString()));
        }

        if (draft.IsCutOff)
        {
            // Nothing can be created, and no disk is let go: a silent node may have copies that no claim names.
            new ClaimPlan(draft).Plan();
            draft.Status = PoolStatusPlan.Build(draft);
            return draft;
        }

        draft.Problems.AddRange(view.Refusals.Where(r => r.IsTold).Select(r => new Problem("ApplyFailed", r.Error.Message)));
        draft.Problems.AddRange(MaintenanceWindow.Of(pool.Spec.Maintenance, view.Now).Problems);
        PlanSharedObjects(draft);
        new ClaimPlan(draft).Plan();
        new MoveRequestPlan(draft).Plan();
        if (PoolSecrets.Plan(draft) is { } id)
        {
            new NodePlan(draft, id).Plan();
            new NodeRestartPlan(draft, id).Plan();
            new SharedGatewayPlan(draft).Plan(id);
        }

        draft.Status = PoolStatusPlan.Build(draft);
        return draft;
    }

    private static void PlanSharedObjects(PoolDraft draft)
    {
        var pool = draft.Pool;
        var inside = draft.View.Claims.Where(claim => claim.Status?.QuotaBytes is not null).Select(claim => claim.Namespace());
        draft.Apply(draft.Builder.Account());
        draft.Apply(draft.Builder.Network([.. draft.View.NamespaceFacts.AdmittedBy(pool), .. inside]));
        if (pool.Spec.Monitoring.PodMonitor)
        {
            draft.Steps.Add(new PlanStep.Apply(draft.Builder.Monitor(), Optional: true));
        }
        else if (pool.Status?.ObservedGeneration != pool.Generation())
        {
            DeleteShared(draft, ResourceType.PodMonitors);
        }

        if (pool.Spec.Drain?.FirstOrDefault(name => name != PoolNames.Node(pool.Name(), PoolNames.NumberOf(name))) is { } foreign)
        {
            draft.Problems.Add(new Problem("DrainStalled", $"{foreign} in spec.drain is no node of this pool: write one of status.nodes"));
        }

        if (pool.Spec.NamespaceSelector is not null && draft.View.NamespaceFacts.Namespaces is null)
        {
            draft.Problems.Add(new Problem("OperatorForbidden", $"The pool {PoolRules.BlindSelector}"));
        }

        if (pool.Spec.StorageClassName is { } named && draft.View.StorageClasses.All(known => known.Name() != named))
        {
            draft.Problems.Add(new Problem("StorageClassMissing", $"StorageClass {named} does not exist: create it, or name another"));
        }
    }

    private static void DeleteShared(PoolDraft draft, params ResourceType[] types) => draft.Steps.AddRange(types.Select(
        type => new PlanStep.Delete(type, new(draft.Pool.Namespace(), PoolNames.Shared(draft.Pool.Name())), null, null, "")));

    private static void End(PoolDraft draft)
    {
        const string Why = "the pool is deleted";
        new SharedGatewayPlan(draft).Remove(Why);
        DeleteShared(
            draft, ResourceType.PodMonitors, ResourceType.DisruptionBudgets, ResourceType.NetworkPolicies, ResourceType.ServiceAccounts);
        foreach (var secret in draft.View.Secrets)
        {
            draft.Steps.Add(PoolDraft.Release(secret, Why));
            draft.Delete(secret, Why);
        }

        if (draft.View is { Secrets.Count: 0, Disks.Count: 0 })
        {
            draft.Steps.Add(new PlanStep.SetFinalizer(false));
        }
    }
}
