using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Gateways;
using Redoubt.Operator.Planning.Origins;
using Redoubt.Operator.Planning.Retention;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Planning.Sleep;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Planning.Upgrades;

namespace Redoubt.Operator.Planning;

/// <summary>
/// The operator's judgement, free of input and output: observation in, plan out. The order of the parts is the order in
/// which a cluster comes up: what pods refer to, storage, compute, the way to it; then what to tell about it.
/// The plan depends on nothing that is not in the snapshot, so an operator that was killed half way goes on where it was.
/// </summary>
public static class ClusterPlanner
{
    public static ClusterPlan Plan(ClusterSnapshot snapshot)
    {
        snapshot = CopiesPlan.WithDefault(snapshot);
        return ClusterAdoption.Plan(snapshot) ?? HistoryPodPlan.AddTo(
            ClusterRollout.Plan(VolumeView.Of(OriginPlan.WithoutStaleStatus(snapshot)), PlanCluster), snapshot);
    }

    private static ClusterPlan PlanCluster(PlanDraft draft)
    {
        var snapshot = draft.Snapshot;
        if (snapshot.Cluster.Metadata.DeletionTimestamp is not null)
        {
            return DeletionPlan.Plan(RetainedVolumesPlan.SpareRefused(draft));
        }

        var me = snapshot.Options.Name;
        var hasFinalizer = snapshot.Cluster.Metadata.Finalizers?.Contains(Names.Finalizer) == true;
        if (!hasFinalizer || OperatorClaim.IsDue(snapshot.Cluster, me, snapshot.Now))
        {
            var isRenewal = hasFinalizer && OperatorClaim.On(snapshot.Cluster)?.Operator == me;
            draft.Steps.Add(new PlanStep.SetFinalizer(true, new OperatorClaim(me, snapshot.Now).ToString()) { IsRenewal = isRenewal });
        }

        if (draft.Spec.Paused && !UpgradePlan.OverrulesPause(draft))
        {
            return PausePlan.Plan(draft);
        }

        if (OldReleasePlan.Refuses(draft) || ClusterAdoption.IsOvertaken(draft)
            || OriginPlan.Refuses(draft) || CopiesPlan.Corrects(draft) || RetainedVolumesPlan.Refuses(draft))
        {
            return StatusPlan.Finish(draft);
        }

        // What pods refer to comes first: without it they are refused too, and that is not the cause.
        foreach (var refusal in snapshot.Refusals.Where(r => r.IsTold && !r.IsAboutResize).OrderBy(r => r.IsAboutPods))
        {
            draft.Problems.Add(refusal.ToProblem(draft.Spec));
        }

        UpkeepPlan.Plan(draft);
        if (StartOverPlan.Waits(draft))
        {
            return StatusPlan.Finish(draft);
        }

        GatewayPlan.Plan(draft);
        BranchHostPlan.Plan(draft);
        StreamHostPlan.Plan(draft);
        if (RestorePlan.Plan(draft))
        {
            StoragePlan.Plan(draft);
            if (SuccessorPlan.Waits(draft))
            {
                return StatusPlan.Finish(draft);
            }

            EarlierVolumesPlan.Plan(draft);
            if (!InPlacePlan.Plan(draft))
            {
                return InPlacePlan.Finish(draft);
            }

            if (new UpgradePlan(draft).Plan() is { } paused)
            {
                return paused;
            }

            ArchitecturePlan.Check(draft);
            ComputePlan.Plan(draft);
            FollowPlan.Plan(draft);
            PeerPlan.Plan(draft);
        }

        draft.Apply(ServiceBuilder.ReadWrite(draft.Cluster, HandoverPlan.Writer(draft)));
        ComputePlan.RemoveOld(draft);
        draft.Apply(ServiceBuilder.ReadOnly(draft.Cluster));
        ReachabilityPlan.Apply(draft, ServiceBuilder.Read(draft.Cluster), [.. draft.ComputePods.Concat(draft.Replicas).Where(p => p.IsLiving())]);
        ReplicaPlan.Plan(draft);
        PointInTimePlan.Plan(draft);
        SleepPlan.Plan(draft);
        PodMetadataPlan.Plan(draft);
        draft.Steps.AddRange(ZoneFile.Fill(snapshot.Pods, snapshot.Nodes, draft.Spec));
        RetentionPlan.Plan(draft);
        Access.InheritedMetadataPlan.Plan(draft);
        draft.Problems.AddRange(MaintenanceWindow.Of(draft.Spec.Maintenance, snapshot.Now).Problems);
        NodeOpinionPlan.Check(draft);
        PlacementPlan.Check(draft);
        SlowCopyPlan.Check(draft);
        return StatusPlan.Finish(draft);
    }
}
