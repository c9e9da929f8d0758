using System.Globalization;
using k8s.Models;
using Redoubt.Control.Replicas;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Disruptions;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Runtime;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning;

/// <summary>
/// The replicas: as many as the spec asks for, each a compute pod like the primary's but for its role. Which of them takes over when the primary is gone is
/// told here; <see cref="ComputePlan"/> decides when.
/// </summary>
internal static class ReplicaPlan
{
    /// <summary>Beyond this a replica is left out for those who read, and below half of it taken in again.</summary>
    private const double MostLagMs = ReplicaChoice.MaxReadLagMs;

    /// <summary>So long a planned restart of the primary waits for a replica that could take over.</summary>
    private static readonly TimeSpan LongStart = TimeSpan.FromSeconds(60);

    /// <summary>How far a replica is behind as the planner sees it: 0 near, 1 neither, 2 far.</summary>
    public static int Distance(ComputeReport report) => report.LagMs switch { null or < MostLagMs / 2 => 0, < MostLagMs => 1, _ => 2 };

    public static void Plan(PlanDraft draft)
    {
        draft.Apply(BudgetPlan.Computes(draft));
        var living = Living(draft);
        foreach (var pod in living.Where(p => IsLost(draft, p) || IsMissed(draft, living, p)).ToList())
        {
            string trouble = draft.NodeTrouble(pod) ?? $"node {pod.Spec?.NodeName} does not answer";
            Remove(draft, living, pod, trouble, new PlannedEvent(true, "ReplicaNodeLost", $"A replica is replaced: {trouble}"));
        }

        foreach (var pod in Surplus(draft, living))
        {
            Remove(draft, living, pod, $"the spec asks for {Plural.Of(draft.Spec.Replicas, "replica")}", new PlannedEvent(false, "ReplicaRemoved", "A replica is removed, because the spec asks for fewer"));
        }

        Roll(draft, living);
        Start(draft, living.Count);
        Mark(draft, living);
        Tell(draft, living);
    }

    /// <summary>A replica that somebody wants to be the primary and that can take over now; null: there is none.</summary>
    public static V1Pod? Asked(PlanDraft draft)
    {
        var pod = Living(draft).Find(p => IsAsked(draft, p));
        if (pod is null || CanTakeOver(draft, pod))
        {
            return pod;
        }

        draft.Activities.Add($"Waiting until {pod.Metadata.Name} can become the primary");
        return null;
    }

    /// <summary>The one that takes over best: the one that was asked for, as the spec wants it, on a node that stays, and with the most of the log. Null when none can.</summary>
    public static V1Pod? Successor(PlanDraft draft)
    {
        var able = Living(draft).FindAll(p => CanTakeOver(draft, p));

        // The choice must not move with the replicas' LSNs once one of them prepares for a switchover.
        var chosen = able.Find(p => HasTakenOver(draft, p)) ?? able.Find(p => IsAsked(draft, p))
            ?? able.Find(p => Report(draft, p)?.Compute?.Promotion is not null && !IsOutdated(draft, p) && !draft.Drains.IsLeaving(p));
        return ReplicaChoice.ForPromotion(able, p => new ReplicaCandidate(
            Report(draft, p)?.Compute, p == chosen, IsOutdated(draft, p), draft.Drains.IsLeaving(p) || draft.NodeTrouble(p) is not null || draft.IsSilent(p)));
    }

    /// <summary>
    /// Whether the primary stays until a replica can take over from it that is as the spec wants it: replicas restart first. That is also the order in which
    /// parameters may grow that a replica must not have smaller than its primary.
    /// </summary>
    public static bool GoFirst(PlanDraft draft)
    {
        var living = Living(draft);
        if (living.Exists(p => draft.Resized.Contains(p.Metadata.Name)))
        {
            // Its resize may fail too, and as the primary it would then cost a second switchover.
            return true;
        }

        var current = living.Where(p => !IsOutdated(draft, p)).ToList();
        if (living.Count == 0 || (current.Count == living.Count && current.Any(draft.IsUp)))
        {
            return false;
        }

        if (current.Count == living.Count && current.All(p => p.Trouble() is null))
        {
            if (!draft.Waits(current.Max(p => p.Metadata.CreationTimestamp ?? draft.Snapshot.Now) + LongStart - draft.Snapshot.Now))
            {
                return false;
            }
        }

        draft.Activities.Add("Restarting the replicas before the primary");
        return true;
    }

    /// <summary>
    /// A starved machine lets a probe or a question time out now and then: one of both is enough, for a short while. Where the kubelet is missing, only an order reaches the agent.
    /// </summary>
    private static bool CanTakeOver(PlanDraft draft, V1Pod pod) => !draft.IsFollowing && Report(draft, pod) switch
    {
        null => pod.IsReady() && draft.NodeTrouble(pod) is null,
        _ when HasTakenOver(draft, pod) => true,
        { Compute: not { State: ProcessStates.Ready, Role: ProcessRoles.Replica } } => false,
        { IsReachable: true } r => draft.NodeTrouble(pod) is null || r.Compute.OrderNonce is not null,
        var r => pod.IsReady() && draft.NodeTrouble(pod) is null && draft.Snapshot.Now - r.UnreachableSince < Witness.Suspicion,
    };

    /// <summary>Its agent is ahead of the label that this operator sees, whose cache is stale then: any other successor would fence it.</summary>
    private static bool HasTakenOver(PlanDraft draft, V1Pod pod) =>
        Report(draft, pod) is { IsReachable: true, Compute: { Role: ProcessRoles.Primary } or { Promotion: PromotionStates.Promoting } };

    /// <summary>Kubernetes has given up its node, and it never ran there or has fallen silent while storage answers.</summary>
    private static bool IsLost(PlanDraft draft, V1Pod pod) =>
        draft.WaitsForLostNode(pod) || (draft.NodeTrouble(pod) is not null && draft.IsAway(pod));

    /// <summary>
    /// Readers have no replica left, so one whose node has been silent for a lease is not kept until Kubernetes gives that up.
    /// The primary must answer: where a network policy hides all computes from the operator, each new replica would be silent too.
    /// </summary>
    private static bool IsMissed(PlanDraft draft, List<V1Pod> living, V1Pod pod) =>
        Serves(draft) && draft.ComputePods.Any(p => p.Metadata.Name == draft.Primary && draft.Answers(p))
        && living.TrueForAll(draft.IsAwayWithItsNode)
        && draft.Replicas.All(p => !p.IsTerminating() || p.Spec?.NodeName != pod.Spec?.NodeName)
        && !draft.Waits(Report(draft, pod)!.UnreachableSince + Witness.LeaseOf(pod) - draft.Snapshot.Now);

    /// <summary>A pod that the server refuses to delete still counts: no other is made in its place.</summary>
    private static void Remove(PlanDraft draft, List<V1Pod> living, V1Pod pod, string why, PlannedEvent told)
    {
        draft.DeletePod(pod, why, told);
        if (!draft.IsDeletionRefused(pod))
        {
            living.Remove(pod);
        }
    }

    /// <summary>What the status says of each.</summary>
    public static IList<ReplicaStatus> Status(PlanDraft draft) =>
    [
        .. Living(draft).Select(pod =>
        {
            var report = Report(draft, pod);
            return new ReplicaStatus
            {
                Name = pod.Metadata.Name,
                Node = pod.Spec?.NodeName,
                State = StateOf(draft, pod),
                ReplayLsn = report?.Compute?.ReplayLsn,
                LagBytes = report?.Compute?.LagBytes,
                LagMs = (long?)report?.Compute?.LagMs,
            };
        }),
    ];

    /// <summary>Those that are replicas still: one that is to become the primary is none any more.</summary>
    private static List<V1Pod> Living(PlanDraft draft) => [.. draft.Replicas.Where(p => p.IsLiving() && p.Metadata.Name != draft.Primary)];

    private static string StateOf(PlanDraft draft, V1Pod pod) => pod switch
    {
        _ when draft.IsSilent(pod) => ProcessStates.Unreachable,
        _ when IsFrozen(draft, pod) => ProcessStates.Unresponsive,
        _ when !draft.IsUp(pod) => ProcessStates.Starting,
        _ when pod.Metadata.Label(Names.FreshLabel) == "no" => ProcessStates.Lagging,
        _ => ProcessStates.Ready,
    };

    /// <summary>Its agent heals that, so the pod stays.</summary>
    private static bool IsFrozen(PlanDraft draft, V1Pod pod) =>
        Report(draft, pod) is { IsReachable: true, Compute.State: ProcessStates.Unresponsive };

    private static PodReport? Report(PlanDraft draft, V1Pod pod) => draft.Snapshot.Reports.GetValueOrDefault(pod.Metadata.Name);

    private static bool IsOutdated(PlanDraft draft, V1Pod pod) =>
        (draft.ComputeMayRoll && draft.NextCompute is { } next && !draft.IsCurrentCompute(pod, next))
        || (draft.RestartFor is not null && pod.Metadata.Annotation(Names.StartConfigAnnotation) != draft.ConfigHash)
        || OwnRestart(draft, pod) is not null;

    /// <summary>A wake applies the primary's pending parameters, so its report may never show them. Nor does one that has kept a stream's wal_level.</summary>
    public static IReadOnlyList<string>? OwnRestart(PlanDraft draft, V1Pod pod) => (draft.Spec.GatewayInForce() is not null || draft.Snapshot.Streams.Count > 0)
        && Report(draft, pod) is { IsReachable: true, Compute: { } own } ? ParametersPlan.NeedsRestart(draft, pod, own) : null;

    private static bool IsAsked(PlanDraft draft, V1Pod pod) => draft.Cluster.Metadata.Annotation(Names.PrimaryAnnotation) == pod.Metadata.Name;

    /// <summary>Whether there is a primary: until then all there is to do is to have one.</summary>
    private static bool Serves(PlanDraft draft) => !draft.IsPromoting && draft.ComputePods.Any(p => p.Metadata.Name == draft.Primary && draft.Serves(p) && !HandoverPlan.IsPending(draft, p));

    /// <summary>A failover may be near, and needs the replicas.</summary>
    private static bool IsPrimarySilent(PlanDraft draft) => draft.ComputePods.Any(p => p.Metadata.Name == draft.Primary && draft.IsSilent(p) && !draft.Serves(p));

    private static int Wanted(PlanDraft draft) => draft.Spec.Replicas + draft.StandIns;

    /// <summary>Those too many: first the ones that serve nobody, then from drained nodes, then from where most are, the newest first.</summary>
    private static List<V1Pod> Surplus(PlanDraft draft, List<V1Pod> living)
    {
        var stay = new List<V1Pod>(living);

        // Behind gateways the primary stops before its successor is named, and that may be a stand-in.
        while (stay.Count > Wanted(draft) && draft.Draining is null)
        {
            stay.Remove(stay.OrderBy(p => !draft.IsDown(p) && !draft.IsSilent(p)).ThenByDescending(draft.Drains.IsLeaving)
                .ThenByDescending(p => stay.Count(o => o.Spec?.NodeName == p.Spec?.NodeName)).ThenByDescending(p => stay.IndexOf(p)).First());
        }

        return [.. living.Except(stay)];
    }

    /// <summary>Replaces those that are not as the spec wants them: what serves nobody at once, the others one at a time while all serve.</summary>
    private static void Roll(PlanDraft draft, List<V1Pod> living)
    {
        var outdated = living.Where(p => IsOutdated(draft, p)).ToList();
        var next = outdated.Where(draft.IsDown).ToList();
        if (!draft.Rollout.IsClosed && next.Count == 0 && outdated.Count > 0 && living.Count == Wanted(draft) && living.All(p => p.IsReady()) && !IsPrimarySilent(draft))
        {
            next.Add(outdated[0]);
        }

        foreach (var pod in next)
        {
            Remove(draft, living, pod, "the pod spec has changed, or parameters need a restart", new PlannedEvent(false, "ReplicaUpgrading", "A replica is replaced to match the spec"));
        }
    }

    private static void Start(PlanDraft draft, int have)
    {
        var ended = draft.Replicas.Where(p => p.IsTerminal() && !p.IsTerminating() && p.Metadata.Name != draft.Primary).ToList();
        for (; have < Wanted(draft) && Serves(draft) && draft.NextCompute is not null; have++)
        {
            var attempt = 0;
            var why = have < draft.Spec.Replicas
                ? $"the spec asks for {Plural.Of(draft.Spec.Replicas, "replica")}"
                : "the primary needs another node";
            var told = new List<PlannedEvent>();
            if (ended.FirstOrDefault() is { } before)
            {
                var how = Endings.Of(before, Report(draft, before)?.Compute);
                if (draft.Waits(ComputePlan.PauseAfter(draft, before, out attempt)))
                {
                    draft.Problems.Add(new Problem("ReplicaFails", $"A replica exits soon after each start: {how}; see kubectl logs {before.Metadata.Name}"));
                    return;
                }

                ended.RemoveAt(0);
                draft.DeletePod(before, "it has terminated and another takes its place");
                told.Add(new PlannedEvent(true, "ReplicaEnded", $"A replica is replaced: {how}"));
                why = how;
            }

            told.Add(new PlannedEvent(false, "ReplicaStarted", "A replica is started"));
            draft.Create(ComputePlan.Build(draft, draft.ComputeGeneration + 1, ComputeImages.Of(draft.NextCompute), attempt, isReplica: true), why, [.. told]);
            if (draft.IsRefused(Names.Replica))
            {
                return; // a generation counts when its pod exists
            }

            draft.ComputeGeneration++;
        }

        if (have >= Wanted(draft))
        {
            ended.ForEach(p => draft.DeletePod(p, "it has terminated and is not needed"));
        }
    }

    /// <summary>Says on each pod whether those who read are led to it, and hands it changed parameters. When all lag, the best of them serves.</summary>
    private static void Mark(PlanDraft draft, List<V1Pod> living)
    {
        var best = living.Where(p => draft.IsUp(p) && !draft.IsAway(p)).MinBy(p => Report(draft, p)?.Compute?.LagMs ?? 0);
        foreach (var pod in living)
        {
            var was = pod.Metadata.Label(Names.FreshLabel);
            var isFresh = pod == best || Report(draft, pod) is not { IsReachable: true, Compute: { } report } ? pod == best || was != "no"
                : Distance(report) switch { 0 => true, 1 => was != "no", _ => false };
            var isAway = draft.IsAway(pod);
            isFresh &= !isAway;
            var (fresh, parameters) = (isFresh ? "yes" : "no", draft.ConfigHash);
            if (was != fresh || pod.Metadata.Annotation(Names.ConfigHashAnnotation) != parameters)
            {
                draft.Steps.Add(new PlanStep.MarkPod(
                    ObjectKey.Of(pod), new Dictionary<string, string?> { [Names.FreshLabel] = fresh }, new Dictionary<string, string?> { [Names.ConfigHashAnnotation] = parameters },
                    was != fresh ? isFresh ? "it has caught up" : isAway ? "it does not answer" : "it lags far behind" : "parameters have changed")
                {
                    Told = was == fresh ? []
                        : isAway ? [new PlannedEvent(true, "ReplicaUnreachable", $"A replica does not answer and is left out of Service {Names.ReadOnlyService(draft.Name)}")]
                        : [new PlannedEvent(!isFresh, isFresh ? "ReplicaCaughtUp" : "ReplicaLags", isFresh ? "A replica has caught up and serves reads again" : $"A replica is more than {(MostLagMs / 1000).ToString(CultureInfo.InvariantCulture)} s behind and left out of Service {Names.ReadOnlyService(draft.Name)}")],
                });
            }
        }
    }

    private static void Tell(PlanDraft draft, List<V1Pod> living)
    {
        if (living.Select(p => p.Trouble()).FirstOrDefault(t => t is not null) is { } trouble)
        {
            draft.Problems.Add(new Problem(trouble.Reason, trouble.Message));
        }

        var frozen = living.FindAll(p => IsFrozen(draft, p));
        foreach (var pod in frozen)
        {
            draft.Problems.Add(new Problem("ComputeSilent", $"In {pod.Metadata.Name}, {Report(draft, pod)!.Compute!.Message}"));
        }

        var ready = living.Except(frozen).Count(draft.IsUp);
        if (Serves(draft) && ready + frozen.Count < draft.Spec.Replicas)
        {
            draft.Activities.Add($"Starting replicas ({ready} of {draft.Spec.Replicas} ready)");
        }
    }
}
