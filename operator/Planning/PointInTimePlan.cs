using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Plans a pod and a Service for each entry of <c>spec.pointInTimeReplicas</c> (docs/decisions/0171). The pods need only storage, so the
/// primary's failovers and sleeps do not affect them.
/// </summary>
internal static class PointInTimePlan
{
    /// <summary>Reason of the problem that a point cannot be shown.</summary>
    public const string Failed = PointInTimeReplicaStatus.FailedReason;

    /// <summary>A pod that has terminated is replaced only when it is this old.</summary>
    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromSeconds(30);

    /// <summary>Poll interval for a point in time that cannot be shown yet.</summary>
    private static readonly TimeSpan TimeCheck = TimeSpan.FromSeconds(5);

    public static IEnumerable<V1Pod> Pods(PlanDraft draft) => draft.Snapshot.Pods.Where(p => p.Role() == Names.PointInTime);

    public static void Plan(PlanDraft draft)
    {
        var (wanted, old) = (draft.Spec.PointInTimeReplicas ?? [], draft.OldStatus.PointInTimeReplicas ?? []);
        var policy = PolicyBuilder.ComputeNetwork(draft.Cluster, draft.Snapshot.Options.Namespace, Names.PointInTime);
        if (wanted.Count > 0)
        {
            draft.Apply(policy);
        }
        else if (old.Count > 0)
        {
            draft.Steps.Add(new PlanStep.Delete(ResourceType.NetworkPolicies, ObjectKey.Of(policy), null, null, ""));
        }

        List<PointInTimeReplicaStatus> all = [.. wanted.Select(entry => Keep(draft, entry, old.FirstOrDefault(s => s.Name == entry.Name)))];
        foreach (var pod in Pods(draft).Where(p => all.TrueForAll(s => s.Service != p.Name())))
        {
            Delete(draft, pod, "the spec no longer has this point-in-time replica");
        }

        // An entry stays in the status until nothing is left of it.
        foreach (var gone in old.Where(s => wanted.All(entry => entry.Name != s.Name)))
        {
            string name = Names.PointInTimeReplica(draft.Name, gone.Name);
            draft.Steps.Add(new PlanStep.Delete(ResourceType.Services, draft.Key(name), null, null, ""));
            if (Pods(draft).Any(p => p.Name() == name)
                || draft.Snapshot.Refusals.Any(r => r.Subject == StepSubject.DeletionOf(ResourceType.Services, name)))
            {
                all.Add(new PointInTimeReplicaStatus { Name = gone.Name, State = ProcessStates.Stopping, Service = name });
            }
        }

        draft.PointInTimeReplicas = all;
    }

    /// <summary>The status entries. If a pause or a restore has cut the plan short, each keeps what its point refers to.</summary>
    public static IList<PointInTimeReplicaStatus>? Status(PlanDraft draft)
    {
        var all = draft.PointInTimeReplicas ?? draft.OldStatus.PointInTimeReplicas?
            .Select(s => Pods(draft).Any(p => p.Name() == s.Service && p.IsReady()) || s.State != ProcessStates.Ready ? s
                : s with { State = ProcessStates.Unreachable }).ToList();
        return all is { Count: > 0 } ? all : null;
    }

    private static PointInTimeReplicaStatus Keep(PlanDraft draft, PointInTimeReplicaSpec entry, PointInTimeReplicaStatus? old)
    {
        string name = Names.PointInTimeReplica(draft.Name, entry.Name);
        var pod = Pods(draft).FirstOrDefault(p => p.Name() == name);
        var snapshot = draft.Snapshot.Snapshots?.FirstOrDefault(s => s.Name() == entry.Snapshot);
        var same = old?.Point == entry.Point() ? old : null;
        string? kept = snapshot?.Status is { Phase: SnapshotPhases.Ready } ready ? ready.Lsn : null;
        var status = new PointInTimeReplicaStatus
        {
            Name = entry.Name,
            State = ProcessStates.Starting,
            Service = name,
            Point = entry.Point(),
            VolumeId = (same?.SnapshotLsn is null ? snapshot?.Status?.VolumeId : null) ?? same?.VolumeId ?? draft.VolumeId,
            SnapshotLsn = same?.SnapshotLsn ?? kept,
        };
        draft.Apply(ServiceBuilder.PointInTime(draft.Cluster, name));
        if (entry.Snapshot is not null && draft.Snapshot.Snapshots is null)
        {
            return same ?? Await(draft, status, "the snapshots are not listed yet");
        }

        string? against = entry.AgainstTime(draft.Snapshot.Now, draft.IsFollowing);
        if (against is not null)
        {
            draft.CheckAgain(TimeCheck);
        }

        against ??= snapshot switch
        {
            null when entry.Snapshot is not null => "the cluster has no DatabaseSnapshot of that name",

            // In another volume the same LSN or time would silently show another history.
            _ when status.VolumeId != draft.VolumeId => "it belongs to a volume that the cluster no longer runs on",
            _ when kept is not null && (kept, snapshot!.Status!.VolumeId) != (status.SnapshotLsn, status.VolumeId) =>
                "its snapshot has been deleted, and another has the name now",
            _ when PrimaryLacksResources(draft) => "the primary needs its room in a quota or on a node",
            _ => null,
        };
        string? asOf = entry.Lsn ?? entry.Time ?? kept;
        if (against is not null || asOf is null || !draft.HasHadDatabase)
        {
            Delete(draft, pod, "its point cannot be shown");
            return against is not null ? Fail(draft, status, against)
                : Await(draft, status, asOf is null ? "its snapshot is not ready" : "the cluster has no database yet");
        }

        var wanted = Build(draft, name, asOf);
        if (pod is null)
        {
            SuccessorParts.AvoidSilentNodes(draft, wanted);
            var started = new PlannedEvent(
                false, "PointInTimeReplicaStarted", $"Point-in-time replica {entry.Name} starts at {status.Point}");
            draft.Create(wanted, "the spec has this point-in-time replica", started);
        }
        else if (ReasonToReplace(draft, entry, pod, wanted) is { } why)
        {
            Delete(draft, pod, why);
        }
        else if (pod.IsLiving())
        {
            return Observe(draft, status, pod);
        }

        return Await(draft, status, null);
    }

    /// <summary>Only its pod makes storage keep an LSN or a time, so one that serves such a point is not replaced for the spec.</summary>
    private static string? ReasonToReplace(PlanDraft draft, PointInTimeReplicaSpec entry, V1Pod pod, V1Pod wanted) => pod switch
    {
        _ when pod.IsTerminating() => "it is terminating",
        _ when PointOf(pod) != PointOf(wanted) => "its point has changed",
        _ when HasNoPoint(draft, pod) && ArchitecturePlan.IsMisplaced(pod, draft.Snapshot.Nodes, ArchitecturePlan.Needed(draft)) =>
            ArchitecturePlan.Misplaced,
        _ when pod.IsTerminal() => draft.Waits(pod.CreationTimestamp() + ReplaceAfter - draft.Snapshot.Now) ? null : "it has terminated",
        _ when draft.WaitsForLostNode(pod) || (draft.NodeTrouble(pod) is not null && draft.IsAway(pod)) => draft.NodeTrouble(pod),
        _ when PlanDraft.IsCurrent(pod, wanted) => null,
        _ when HasNoPoint(draft, pod) || (entry.Snapshot is not null && draft.ComputeMayRoll && !draft.Rollout.Holds([pod])) =>
            "the pod spec has changed",
        _ => null,
    };

    /// <summary>A point-in-time replica then gives way: its pod is as large as the primary's, and cannot take over.</summary>
    private static bool PrimaryLacksResources(PlanDraft draft) => !draft.ComputePods.Any(draft.IsUp)
        && (draft.Snapshot.Refusals.Any(r => r.Subject == StepSubject.PodsOf(Names.Compute)
                && r.ToProblem(draft.Spec).Reason == "QuotaExceeded")
            || draft.ComputePods.Any(p => p.IsLiving() && p.Trouble() is ("Unschedulable", var why)
                && why.Contains("Insufficient", StringComparison.Ordinal)));

    private static bool HasNoPoint(PlanDraft draft, V1Pod pod) =>
        pod.Status?.Phase != "Running" || pod.Trouble() is not null || draft.ReportOf(pod)?.Compute?.State == ProcessStates.Failed;

    private static (string?, string?) PointOf(V1Pod pod) => (
        pod.Metadata.Label(Names.VolumeLabel),
        pod.Spec.Containers.First(c => c.Name == Names.Compute).Env.FirstOrDefault(e => e.Name == Variables.AsOf)?.Value);

    private static PointInTimeReplicaStatus Observe(PlanDraft draft, PointInTimeReplicaStatus status, V1Pod pod)
    {
        var report = draft.ReportOf(pod)?.Compute;
        if (pod.Trouble() is var (reason, message))
        {
            draft.Problems.Add(new Problem(reason, message));
            return status with { Message = message };
        }

        PendingPlan.Check(draft, pod);
        return report switch
        {
            { State: ProcessStates.Failed } => Fail(draft, status, report.Message ?? "its agent has failed"),
            _ when draft.IsSilent(pod) => Await(draft, status, "its pod does not answer") with { State = ProcessStates.Unreachable },
            _ when draft.IsUp(pod) => status with { State = ProcessStates.Ready, Lsn = report?.ReplayLsn },
            _ => Await(draft, status, null),
        };
    }

    private static PointInTimeReplicaStatus Await(PlanDraft draft, PointInTimeReplicaStatus status, string? why)
    {
        draft.Activities.Add($"Waiting for point-in-time replica {status.Name}{(why is null ? "" : $" ({why})")}");
        return status with { Message = why };
    }

    private static PointInTimeReplicaStatus Fail(PlanDraft draft, PointInTimeReplicaStatus status, string why)
    {
        draft.Problems.Add(new Problem(
            Failed,
            $"Point-in-time replica {status.Name} cannot show {status.Point}: {why}. Change or remove it in spec.pointInTimeReplicas"));
        return status with { State = ProcessStates.Failed, Message = why };
    }

    /// <summary>It writes nothing, and its successor needs its name, so a lost node is not waited for.</summary>
    private static void Delete(PlanDraft draft, V1Pod? pod, string why)
    {
        if (pod is not null && draft.NodeTrouble(pod) is not null && pod.Metadata.DeletionGracePeriodSeconds != 0)
        {
            draft.Steps.Add(new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Uid(), 0, why));
        }
        else if (pod is not null)
        {
            draft.DeletePod(pod, why);
        }
    }

    /// <summary>A replica's pod without the role file, so that neither a label nor an order can promote it.</summary>
    private static V1Pod Build(PlanDraft draft, string name, string asOf)
    {
        // The pod gets a new image only after that image has worked for the primary.
        var pod = ComputePodBuilder.Build(
            draft.Cluster, draft.Snapshot.Options.RunAsUser, 0, draft.VolumeId, draft.LastGoodComputeImages ?? draft.ComputeImages,
            isReplica: true, draft.ServerCertificate);
        var (spec, container, annotations) = (pod.Spec, pod.Spec.Containers[0], pod.Metadata.Annotations);
        pod.Metadata = Owners.Owned(draft.Cluster, name, Names.PointInTime);
        (pod.Metadata.Labels[Names.PodLabel], pod.Metadata.Labels[Names.VolumeLabel]) = (name, draft.VolumeId);
        pod.Metadata.Annotations = annotations;
        PodMetadataPlan.Put(draft.Cluster, pod.Metadata);

        // A restart in place is quick enough to find its point still kept. Rules about other pods are meant for the cluster's own.
        (spec.RestartPolicy, spec.TopologySpreadConstraints) = ("Always", null);
        spec.Affinity = spec.Affinity?.NodeAffinity is { } nodes ? new V1Affinity { NodeAffinity = nodes } : null;
        container.Env =
        [
            .. container.Env.Where(e => e.Name is not (Variables.RoleFile or Variables.FollowFile or Variables.Follow)),
            PodParts.Env(Variables.Role, ProcessRoles.Replica), PodParts.Env(Variables.AsOf, asOf),
            PodParts.Env(Variables.CopyId, draft.CopyId ?? ""),
        ];
        return pod;
    }
}
