using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Health;

namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>
/// Applies <see cref="RolloutPolicy"/> to a cluster. The first plan is free to replace pods, and so finds what is outdated. If that has to
/// wait, the plan is discarded and made again under a <see cref="RolloutHold"/>, in which it only repairs.
/// </summary>
internal static class ClusterRollout
{
    /// <summary>The queue wakes a cluster when a turn is free. This is for the turns that end without a change of any object.</summary>
    private static readonly TimeSpan TurnCheck = TimeSpan.FromMinutes(1);

    public static ClusterPlan Plan(ClusterSnapshot seen, Func<PlanDraft, ClusterPlan> planner)
    {
        var draft = new PlanDraft(seen with { Hold = null });
        if (draft.OldStatus.LastGoodComputeImage is null)
        {
            // It has never served, so a restart disturbs nobody.
            return planner(draft);
        }

        string? runs = ClusterSurvey.RunningStorageImage(draft);
        var pool = draft.Tenancy.OutdatedPool;
        if (pool is not null)
        {
            // New images wait for the pool, and meanwhile take no turn, which the pool may need. Other changes go on.
            draft = new PlanDraft(seen with { Hold = new(RolloutScope.Everything, runs) });
        }

        var plan = planner(draft);
        if (plan.Status is null)
        {
            return plan;
        }

        // The rollback of a major upgrade also starts the newest compute image.
        draft.Rollout.NeedsStorage |= draft.Restoring?.PostgresVersion is not null;
        var decision = new RolloutPolicy(ViewOf(draft, plan.Status)).Decide();
        if (decision.Scope == RolloutScope.Storage)
        {
            plan = planner(new PlanDraft(seen with { Hold = new(RolloutScope.Storage, draft.Snapshot.Hold?.StorageImage) }));
        }
        else if (decision.Scope == RolloutScope.Nothing)
        {
            // A plan that has found no new storage image needs no old one, unless it has ended too early to look.
            bool keepsImage = draft.Rollout.ChangesStorageImage || draft.PlannedStorageImage is null || pool is not null;
            plan = planner(new PlanDraft(seen with { Hold = new(ClusterSurvey.UrgentScope(draft), keepsImage ? runs : null) }));
        }

        if (decision.Status is null && pool is not null && draft.OldComputeImages is { } images && images != draft.ComputeImages)
        {
            decision = decision with { Status = AwaitingPool(draft, pool) };
        }

        return Report(plan, seen, decision);
    }

    private static RolloutView ViewOf(PlanDraft draft, DatabaseClusterStatus status)
    {
        // Only a primary that has judged the present parameters tells whether they need a restart.
        var report = draft.Snapshot.Reports.GetValueOrDefault(draft.Primary ?? "");
        bool knowsParameters = draft.Primary is null || ParametersPlan.Rejected(draft, report) is not null;
        return new RolloutView
        {
            Metadata = draft.Cluster.Metadata,
            Maintenance = draft.Spec.Maintenance,
            Old = draft.OldStatus.Rollout,
            Found = draft.Rollout,
            Turn = draft.Snapshot.Turn,
            Now = draft.Snapshot.Now,
            HashPods = () => ClusterSurvey.HashPods(draft),
            ParametersHash = draft.ParametersFileHash,
            ApproveCommand = (_, now) => $"kubectl redoubt approve {draft.Name} {draft.Place}{(now ? " --now" : "")}",
            IsEdited = draft.OldStatus.ObservedGeneration != draft.Cluster.Generation(),
            IsPaused = draft.Spec.Paused,
            IsSurveyed = draft.NextCompute is not null && knowsParameters && Is(ConditionTypes.Ready),
            IsWhole = Is(ConditionTypes.StorageHealthy) && draft.Replicas.Count(draft.IsUp) >= draft.Spec.Replicas,
            IsDown = !Is(ConditionTypes.Ready),
            Pods = draft.Snapshot.Pods,
            StorageNames = draft.Copies.Select(copy => copy.Name),
        };

        bool Is(string type) => status.Conditions?.Any(condition => condition.Type == type && condition.Status == "True") == true;
    }

    private static RolloutStatus AwaitingPool(PlanDraft draft, StoragePool pool) => new()
    {
        Phase = RolloutStatus.Pending,
        Reason = RolloutReasons.AwaitingPool,
        Message = $"The new compute image waits until StoragePool {pool.Namespace()}/{pool.Name()} is updated",
        Since = draft.OldStatus.Rollout is { Reason: RolloutReasons.AwaitingPool } old ? old.Since : draft.Snapshot.Now,
        NotBefore = pool.Status?.Rollout?.NotBefore,
    };

    private static ClusterPlan Report(ClusterPlan plan, ClusterSnapshot seen, RolloutDecision decision)
    {
        var old = seen.Cluster.Status!;
        var status = plan.Status!;
        var conditions = new ConditionBuilder(old.Conditions, seen.Cluster.Generation(), seen.Now);
        status.Rollout = decision.Status;
        status.Conditions = decision.Conditions(status.Conditions, conditions);
        var again = decision.Status?.Reason switch
        {
            RolloutReasons.AwaitingWindow => decision.Status.NotBefore - seen.Now,
            RolloutReasons.AwaitingTurn => TurnCheck,
            _ => null,
        };
        return plan with
        {
            Events = [.. plan.Events, .. decision.Events(old.Rollout)],
            CheckAgainAfter = new[] { plan.CheckAgainAfter, again }.Min(),
        };
    }
}
