using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Health;
using Redoubt.Operator.Planning.Rollouts;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Applies <see cref="RolloutPolicy"/> to a pool, as <see cref="ClusterRollout"/> does to a cluster.</summary>
internal static class PoolRollout
{
    public static PoolDraft Plan(PoolView view, Func<PoolView, PoolDraft> planner)
    {
        var draft = planner(view);
        if (draft.Status is null || view.Pool.Status is not { Phase: not (null or "Creating") } old)
        {
            return draft;
        }

        // The status names the nodes' image even while none of them has a pod.
        var pods = view.Pods.Where(pod => pod.IsLiving()).ToList();
        string? runs = old.Image ?? pods.Select(pod => pod.GetAnnotation(NodeBuilder.ImageAnnotation)).FirstOrDefault();
        if (runs is not null && runs != draft.Builder.Image && (draft.Rollout.StoragePods.Count > 0 || pods.Count == 0))
        {
            draft.Rollout.NoteStorageImage(draft.Builder.Image, isDefault: view.Pool.Spec.Image is null);
        }

        var decision = new RolloutPolicy(ViewOf(draft, old)).Decide();
        if (decision.Scope != RolloutScope.Everything)
        {
            bool keepsImage = decision.Scope == RolloutScope.Nothing && draft.Rollout.ChangesStorageImage;
            draft = planner(view with { Hold = new(decision.Scope, keepsImage ? runs : null) });
        }

        var conditions = new ConditionBuilder(old.Conditions, view.Pool.Generation(), view.Now);
        draft.Status = draft.Status! with
        {
            Rollout = decision.Status,
            Conditions = decision.Conditions(draft.Status.Conditions, conditions),
        };
        draft.Events.AddRange(decision.Events(old.Rollout));
        return draft;
    }

    private static RolloutView ViewOf(PoolDraft draft, StoragePoolStatus old)
    {
        var pool = draft.Pool;
        bool hasPods = draft.Nodes.TrueForAll(node => node.LeavesBecause is not null || node.Pod?.IsLiving() == true);
        return new RolloutView
        {
            Metadata = pool.Metadata,
            Maintenance = pool.Spec.Maintenance,
            Old = old.Rollout,
            Found = draft.Rollout,
            Turn = draft.View.Turn,
            Now = draft.View.Now,
            HashPods = () => HashPods(draft),
            ApproveCommand = (id, now) => $"kubectl annotate dbpool {pool.Name()} -n {pool.Namespace()} --overwrite "
                + $"{(now ? RolloutStatus.ApproveNowAnnotation : RolloutStatus.ApproveAnnotation)}={id}",
            IsEdited = old.ObservedGeneration != pool.Generation(),
            IsSurveyed = hasPods,
            IsWhole = draft.Nodes.TrueForAll(node => node.LeavesBecause is not null || node.Answer is not null),
            IsDown = !draft.Nodes.Exists(node => node.IsUp),
            Pods = draft.View.Pods,
            StorageNames = draft.Nodes.Select(node => node.Name),
        };
    }

    private static string HashPods(PoolDraft draft)
    {
        var node = draft.Builder.Pod(new PoolNode("", ""), poolId: "");
        string gateways = KubernetesJson.Serialize(draft.Pool.Spec.Gateway.Resources ?? new());
        return PodParts.Hash(node.GetAnnotation(Names.SpecHashAnnotation) + gateways);
    }
}
