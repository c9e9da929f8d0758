using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Health;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>
/// Plans one branch, as a pure function without I/O (docs/decisions/0146). The plan of an unused branch has no steps and leaves its status
/// unchanged.
/// </summary>
public static class BranchPlanner
{
    /// <summary>After this timeout the object goes without storage's answer; an order on the claims deletes the volume later.</summary>
    private static readonly TimeSpan DeletionLimit = TimeSpan.FromMinutes(1);

    public static BranchPlan Plan(BranchView view)
    {
        var draft = new BranchDraft(view);
        bool hasFinalizer = view.Branch.Metadata.Finalizers?.Contains(BranchNames.Finalizer) == true;
        bool hasCluster = view.Cluster is { Metadata.DeletionTimestamp: null };
        if (view.Branch.Metadata.DeletionTimestamp is { } since)
        {
            StopAll(draft, "the branch is deleted");
            if (hasCluster && hasFinalizer && !IsReleased(draft, since))
            {
                return Finish(draft);
            }

            LeaveOrder(draft, hasFinalizer);
            return Finalize(draft, present: false, hasFinalizer);
        }

        // The branch has a finalizer only while its cluster exists. After that, there may be no operator left to remove it.
        if (hasFinalizer != hasCluster)
        {
            return Finalize(draft, hasCluster, hasFinalizer);
        }

        if (!hasCluster)
        {
            StopAll(draft, view.Branch.IsCrossNamespace() ? "its cluster is not available" : "the cluster is deleted");
            CorrectRestoredSecrets(draft);
            draft.NotReady(BranchPhases.Waiting, "NoCluster", WithoutCluster(draft));
            return Finish(draft);
        }

        if (BranchAdoption.Plan(draft))
        {
            CorrectRestoredSecrets(draft);
            return Finish(draft);
        }

        RemoveLeftovers(draft);
        foreach (var refusal in view.Refusals.Where(r => r.IsTold))
        {
            var problem = refusal.ToProblem(draft.Cluster.Spec);
            draft.Fail(BranchPhases.Waiting, problem.Reason, problem.Message);
        }

        if (draft.Cluster.Spec.GatewayInForce() is null)
        {
            draft.Refuse("its cluster has no gateway");
            draft.Fail(
                BranchPhases.Waiting, "NoGateway",
                $"Clients reach branches through the gateway, and {draft.Spec.Cluster} has none; add one: "
                + $"kubectl patch dbc {draft.ClusterArguments} --type merge -p 'spec: {{gateway: {{}}}}'");
        }
        else
        {
            BranchSecretsPlan.Plan(draft);
        }

        if (view.Branch.IsCrossNamespace())
        {
            draft.Steps.Add(new PlanStep.Apply(CrossNamespaceBuilder.Network(view.Branch, draft.Cluster, view.Options.Namespace)));
        }

        BranchVolumePlan.Plan(draft);
        BranchPodPlan.Observe(draft);
        DetachPlan.Plan(draft);
        BranchPodPlan.Plan(draft);
        BranchUpgradePlan.ReportPending(draft);

        // This patch comes after the applies, because it would make their resource versions stale.
        if (draft.Old.VolumeId is { } volume && draft.VolumeSecret(volume) is { } files && draft.IsRestored(files))
        {
            draft.Steps.Add(new PlanStep.Own(ResourceType.Secrets, files.Metadata));
        }

        return Finish(draft);
    }

    private static BranchPlan Finalize(BranchDraft draft, bool present, bool hasFinalizer) =>
        new(present == hasFinalizer ? [.. draft.Steps] : [.. draft.Steps, new PlanStep.SetFinalizer(present)], null, null, [], null);

    /// <summary>Another namespace reads the same words whether the cluster is missing or does not allow it.</summary>
    private static string WithoutCluster(BranchDraft draft) => draft switch
    {
        { View.Cluster: not null } => $"DatabaseCluster {draft.Spec.Cluster} is being deleted",
        _ when draft.Branch.IsCrossNamespace() =>
            $"No DatabaseCluster {draft.Spec.Cluster} allows branches in this namespace: ask its owners to add "
            + $"{draft.Branch.Namespace()} to its spec.branches.namespaces. One operator must watch both namespaces",
        _ => $"There is no DatabaseCluster {draft.Spec.Cluster} in this namespace: create it, or delete the branch",
    };

    /// <summary>Across namespaces a Secret rightly leads to another one, unless it selects the branch of which this is a copy.</summary>
    private static void CorrectRestoredSecrets(BranchDraft draft)
    {
        var secrets = draft.View.Secrets.Where(secret => !draft.Branch.IsCrossNamespace()
            || BranchDraft.Text(secret, BranchBuilder.OptionsKey) != BranchBuilder.Options(draft.Branch));
        draft.Steps.AddRange(RestoredHosts.Correct(secrets));
    }

    private static void StopAll(BranchDraft draft, string why)
    {
        draft.Refuse(why);
        foreach (var pod in draft.Pods)
        {
            draft.DeletePod(pod, why);
        }
    }

    /// <summary>Deletes the branch in storage, and returns whether its object may go now. Child branches do not delay that.</summary>
    private static bool IsReleased(BranchDraft draft, DateTime since)
    {
        if (DetachPlan.Awaited(draft) is { } awaited)
        {
            draft.NotReady(BranchPhases.Deleting, "StillCopied", $"The branch is deleted when {awaited}");
            return false;
        }

        if (draft.View.Stored is [] || !draft.Waits(since + DeletionLimit - draft.View.Now))
        {
            return true;
        }

        var result = draft.View.Stored is [var stored, ..] ? draft.Ask(new StorageCall.Delete(stored.Volume)) : null;
        draft.NotReady(BranchPhases.Deleting, "Deleting", $"Deleting the branch in storage{(result?.Error is { } why ? $": {why}" : "")}");
        return draft.Old is { VolumeId: null, Next: null } && draft.View.Stored is null;
    }

    private static void LeaveOrder(BranchDraft draft, bool hasFinalizer)
    {
        // Storage may still carry out a creation that it has not answered.
        var volumes = draft.View.Stored?.Select(b => b.Volume).Append(draft.Old.Next?.VolumeId) ?? BranchAdoption.Volumes(draft.Branch);
        var orders = volumes.OfType<string>().Distinct().Where(volume => VolumeProof.Holds(draft.Branch, volume, draft.View.Stored))
            .ToDictionary(volume => VolumeLedger.BranchOrder + volume, _ => VolumeLedger.Yes);
        if (hasFinalizer && orders.Count > 0 && DetachPlan.Awaited(draft) is null)
        {
            draft.Steps.AddRange((draft.View.Root?.Claims ?? []).Select(
                claim => new PlanStep.Annotate(ResourceType.Claims, ObjectKey.Of(claim), orders, "storage has yet to delete the branch")));
        }
    }

    /// <summary>Deletes what an earlier branch of this name has left. Its passwords and scripts must never be taken over.</summary>
    private static void RemoveLeftovers(BranchDraft draft)
    {
        string?[] volumes = [null, draft.Old.VolumeId, draft.Old.Next?.VolumeId];
        var secrets = draft.View.Secrets.Where(s => Owners.Include(s.Metadata, draft.Branch)
            ? !volumes.Contains(s.Metadata.Label(Names.VolumeLabel))
            : !draft.IsOwn(s) && (s.Name() == Names.AppSecret(draft.Name) || s.Name() == Names.SuperuserSecret(draft.Name)));
        foreach (var secret in secrets)
        {
            draft.Steps.Add(new PlanStep.Delete(ResourceType.Secrets, ObjectKey.Of(secret), secret.Metadata.Uid, null, "it is outdated"));
        }

        foreach (var pod in draft.View.Pods.Except(draft.Pods))
        {
            draft.DeletePod(pod, "it belongs to an earlier branch of this name");
        }
    }

    private static BranchPlan Finish(BranchDraft draft)
    {
        // A ready branch ignores the gateways' state, or a gateway's restart would rewrite the status of every branch.
        bool wasReady = Condition(draft, ConditionTypes.Ready)?.Status == "True" && draft.Old.VolumeId == draft.Status.VolumeId;
        if (!wasReady && (draft.Status.VolumeId is null || draft.View.RoutedVolume != draft.Status.VolumeId))
        {
            draft.NotReady(BranchPhases.Creating, "Routing", $"Waiting until the gateways of {draft.Spec.Cluster} know the branch");
        }

        var (phase, reason, message) = draft.Obstacle ?? draft.Activity switch
        {
            BranchPhases.Ready => (BranchPhases.Ready, "AcceptingConnections", $"PostgreSQL in {draft.Status.Pod} accepts connections"),
            BranchPhases.Waking => (BranchPhases.Waking, BranchPhases.Waking, $"PostgreSQL starts in {draft.Status.Pod}"),
            _ => (BranchPhases.Sleeping, BranchPhases.Sleeping, $"A client that connects with Secret {draft.Status.SecretName} wakes it"),
        };
        var problem = draft.Problems.FirstOrDefault();
        if (problem is not null && Condition(draft, ConditionTypes.Degraded)?.Reason != problem.Reason)
        {
            draft.Events.Add(new PlannedEvent(true, problem.Reason, problem.Message));
        }

        // Flux would wait forever on Ready=False. So an expired or detached branch has a condition named after its phase instead.
        bool hasEnded = phase is BranchPhases.Expired or BranchPhases.Detached;
        var conditions = new ConditionBuilder(draft.Old.Conditions, draft.Branch.Metadata.Generation, draft.View.Now);
        var status = draft.Status with
        {
            Phase = phase,
            Message = draft.Obstacle is null ? problem?.Message ?? message : message,
            ObservedGeneration = draft.Branch.Metadata.Generation,
            Conditions =
            [
                conditions.Build(hasEnded ? phase : ConditionTypes.Ready, hasEnded || draft.Obstacle is null, reason, message),
                conditions.Build(
                    ConditionTypes.Degraded, problem is not null, problem?.Reason ?? "Sound", problem?.Message ?? "Nothing is wrong"),
                .. conditions.Build(hasEnded ? null : ShortfallOf(draft)),
            ],
        };
        return new BranchPlan(draft.Steps, status, draft.Call, draft.Events, draft.CheckAgainAfter)
        {
            NeedsScript = draft.NeedsScript,
            Stopping = draft.Stopping,
        };
    }

    private static Shortfall? ShortfallOf(BranchDraft draft) => Shortfall.Worst(
    [
        draft.Obstacle switch
        {
            null => null,
            (BranchPhases.Failed or BranchPhases.Lost, var reason, var message) => Shortfall.Stalled(reason, message),
            var (_, reason, message) => Shortfall.Reconciling(reason, message),
        },
        .. draft.Problems.Select(p => Shortfall.Of(p.Reason, p.Message)),
    ]);

    private static V1Condition? Condition(BranchDraft draft, string type) => draft.Old.Conditions?.FirstOrDefault(c => c.Type == type);
}
