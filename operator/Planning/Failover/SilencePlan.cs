using System.Globalization;
using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Failover;

/// <summary>
/// Decides when a primary that does not answer is replaced. It is replaced once storage (the <see cref="Witness"/>) shows that its lease
/// has expired, and never while it holds the lease, whatever Kubernetes says of its node. If storage cannot tell, the operator's own
/// timeouts apply. Timeouts are longer on a node that is starved of CPU, and double with each silent primary in a row, so that starvation
/// causes no chain of failovers.
/// </summary>
internal static class SilencePlan
{
    public const string Reason = "ComputeUnreachable";
    private const string NodeLost = "ComputeNodeLost";

    /// <summary>The timeout, in lease lengths, for a primary that answers the operator but cannot reach storage.</summary>
    private const int LeasesWhenIsolated = 3;

    /// <summary>The timeout, in lease lengths, for a silent primary that is marked ready and whose lease is not known to be over.</summary>
    private const int LeasesWhenReady = 3;

    private static readonly TimeSpan LimitOnStarvedNode = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);

    /// <summary>After a partition heals, the primary gets this long to reach the copies that the operator reaches again.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    /// <summary>A primary that lasted this long resets the count of silent primaries, because the last failover has helped.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    /// <summary>The same, when the lease is lost and a replica on another node can take over.</summary>
    private static readonly TimeSpan MemoryWithSuccessor = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns why the primary must be replaced now, or null. While it is silent and stays, a problem is added to the plan.
    /// </summary>
    public static (string Reason, string Message)? Verdict(PlanDraft draft, V1Pod pod)
    {
        var witness = Witness.Of(draft, pod);
        string? trouble = draft.NodeTrouble(pod);
        if (draft.ReportOf(pod) is not { } report)
        {
            return draft.WaitsForLostNode(pod) && !witness.HoldsLease ? (NodeLost, trouble!) : null;
        }

        if (report.UnreachableSince is not { } since)
        {
            return IsIsolated(draft, pod, report, witness) ? (Reason, "it cannot reach storage") : null;
        }

        // Nothing is done if the operator may be the one that is cut off, if storage hears the pod, or if the pod is still starting.
        if (!draft.StorageAnswers() || witness.IsHeard || !(draft.IsSilent(pod) || witness.IsWriter))
        {
            return null;
        }

        bool isJudged = !witness.HoldsLease && HasSettled(draft);
        if (isJudged && trouble is not null)
        {
            return (NodeLost, trouble);
        }

        var silence = witness.HasLostLease ? witness.Silence!.Value : draft.Snapshot.Now - since;

        // After a sleep, storage has heard nobody for much longer than the new pod exists.
        silence = Durations.Min(silence, draft.Snapshot.Now - pod.RunsSince() ?? silence);
        var limit = witness.Lease * (pod.IsReady() && !(witness.Silence >= witness.Lease) ? LeasesWhenReady : 1);
        bool isStarved = IsStarved(draft, pod) && !(witness.HasLostLease && HasSuccessorElsewhere(draft, pod));
        if (isJudged && IsOver(draft, pod, silence, isStarved ? LimitOnStarvedNode : limit))
        {
            return (Reason, witness.HasLostLease ? "storage and the operator cannot reach it" : "it does not answer while storage does");
        }

        if (draft.LastAsleep(pod) is not null)
        {
            // A primary that slept has long been silent to storage, so the copies' reports do not change and would trigger no plan.
            draft.CheckAgain(TimeSpan.FromSeconds(1));
        }

        string node = pod.Spec.NodeName;
        draft.Problems.Add(isStarved
            ? new Problem(
                "NodeStarved",
                $"The processes on node {node} answer slowly or not at all: give the node more CPU, or request more for its pods",
                Blocks: true)
            : new Problem(
                "ComputeSilent",
                $"The primary {pod.Metadata.Name} on node {node} does not answer; it is replaced unless it comes back",
                Blocks: true));
        return null;
    }

    /// <summary>Neither the operator nor storage hears the pod: a client that is sent there would only wait for its timeout.</summary>
    public static bool IsSuspect(PlanDraft draft, V1Pod pod) =>
        draft.ReportOf(pod) is { IsReachable: false } && Witness.Of(draft, pod) is { IsWriter: true } witness
        && witness.Silence >= Witness.Suspicion;

    /// <summary>The number of consecutive silent primaries before this one.</summary>
    public static int Count(PlanDraft draft, V1Pod pod)
    {
        var now = draft.Snapshot.Now;
        var witness = Witness.Of(draft, pod);
        var silent = witness.HasLostLease ? now - witness.Silence!.Value : draft.ReportOf(pod)?.UnreachableSince ?? now;
        var began = HandoverPlan.PromotedAt(pod) ?? pod.Metadata.CreationTimestamp ?? silent;
        var memory = witness.HasLostLease && HasSuccessorElsewhere(draft, pod) ? MemoryWithSuccessor : Memory;
        string? count = pod.Metadata.Annotation(Names.SilenceAnnotation);
        return silent - began < memory && int.TryParse(count, CultureInfo.InvariantCulture, out int n) ? n : 0;
    }

    /// <summary>
    /// Whether the primary answers the operator but has not reached storage for too long, whether or not it has opened the volume before.
    /// That counts only if there is a replica on another node, because only such a replica is likely to do better.
    /// </summary>
    private static bool IsIsolated(PlanDraft draft, V1Pod pod, PodReport report, Witness witness)
    {
        var began = HandoverPlan.PromotedAt(pod) ?? pod.RunsSince() ?? DateTime.MinValue;
        return report.Compute is { State: ProcessStates.Isolated or ProcessStates.Recovering }
                and ({ Role: ProcessRoles.Primary } or { Promotion: PromotionStates.Promoting })
            && witness.Silence >= witness.Lease && HasSuccessorElsewhere(draft, pod) && HasSettled(draft)
            && IsOver(draft, pod, Durations.Min(witness.Silence.Value, draft.Snapshot.Now - began), witness.Lease * LeasesWhenIsolated);
    }

    /// <summary>
    /// Whether a silence has outlasted its limit, with exponential backoff: the limit doubles for each earlier silent primary, up to
    /// <see cref="Longest"/>. If time is left, the next plan is scheduled for its end.
    /// </summary>
    private static bool IsOver(PlanDraft draft, V1Pod pod, TimeSpan silence, TimeSpan limit)
    {
        var doubled = limit * Math.Pow(2, Math.Min(Count(draft, pod), 10));
        return !draft.Waits(Durations.Min(doubled, Durations.Max(limit, Longest)) - silence);
    }

    /// <summary>Whether a write quorum of copies has been answering the operator for at least <see cref="Settling"/>.</summary>
    private static bool HasSettled(PlanDraft draft)
    {
        if (draft.Copies.Count(c => c.Answers && !(draft.Snapshot.Now - c.Report!.BackSince < Settling)) >= draft.Shape.WriteQuorum)
        {
            return true;
        }

        draft.CheckAgain(TimeSpan.FromSeconds(1));
        return false;
    }

    private static bool IsStarved(PlanDraft draft, V1Pod pod) =>
        pod.Spec?.NodeName is { } node && draft.Snapshot.SlowStorage.GetValueOrDefault(node) > 0;

    private static bool HasSuccessorElsewhere(PlanDraft draft, V1Pod pod) => ReplicaPlan.Successor(draft) is { } replica
        && replica.Spec?.NodeName != pod.Spec?.NodeName && draft.ReportOf(replica) is { IsReachable: true } && !IsStarved(draft, replica);
}
