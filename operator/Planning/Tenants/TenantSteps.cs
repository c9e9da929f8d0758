using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>Translates steps on a <see cref="PooledClaim"/> or a <see cref="TenantPod"/> into steps on its PoolClaim.</summary>
internal sealed class TenantSteps(Func<ObjectKey, V1PersistentVolumeClaim?> claimOf, Func<ObjectKey, V1Pod?> podOf)
{
    private readonly HashSet<ObjectKey> _stopped = [];

    /// <summary>Translates the steps of a plan. Steps about other objects stay as they are.</summary>
    public List<PlanStep> Translate(IEnumerable<PlanStep> steps) =>
    [
        .. from step in steps
           let stored = Translate(step)
           where stored is not null
           select stored with { Told = step.Told, IfPreviousDone = step.IfPreviousDone },
    ];

    private static PlanStep.Patch SetRun(ObjectKey key, JsonNode? run, string why) =>
        new(ResourceType.PoolClaims, key, new JsonObject { ["spec"] = new JsonObject { ["run"] = run } }, why);

    private PlanStep? Translate(PlanStep step) => step switch
    {
        PlanStep.Create { Object: PooledClaim claim } create => create with { Object = claim.ToResource() },
        PlanStep.Apply { Object: PooledClaim claim } apply => apply with { Object = claim.ToResource() },
        PlanStep.Annotate annotate when IsClaim(annotate.Type, annotate.Key) => annotate with { Type = ResourceType.PoolClaims },
        PlanStep.Delete delete when IsClaim(delete.Type, delete.Key) => delete with { Type = ResourceType.PoolClaims },

        // The run's id stays below 2^52, so that tools which read JSON numbers as doubles do not change it.
        PlanStep.Create { Object: TenantPod pod } => SetRun(
            ObjectKey.Of(pod), JsonNode.Parse(KubernetesJson.Serialize(pod.ToRun(Random.Shared.NextInt64(1, 1L << 52)))), step.Why),
        PlanStep.Delete delete when delete.Type == ResourceType.Pods && podOf(delete.Key) is TenantPod =>
            _stopped.Add(delete.Key) ? SetRun(delete.Key, null, step.Why) : null,
        PlanStep.MarkPod mark when podOf(mark.Key) is TenantPod =>
            Mark(mark.Key, new { labels = mark.Labels, annotations = mark.Annotations }, step.Why),
        PlanStep.AnnotatePod mark when podOf(mark.Key) is TenantPod => Mark(mark.Key, new { annotations = mark.Annotations }, step.Why),
        PlanStep.Own own when own.Type == ResourceType.Pods && podOf(new(own.Read.NamespaceProperty, own.Read.Name)) is TenantPod => null,
        _ => step,
    };

    private bool IsClaim(ResourceType type, ObjectKey key) => type == ResourceType.Claims && claimOf(key) is PooledClaim;

    private PlanStep.Patch? Mark(ObjectKey key, object marks, string why) =>
        _stopped.Contains(key) ? null : SetRun(key, System.Text.Json.JsonSerializer.SerializeToNode(marks), why);
}
