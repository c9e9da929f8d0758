using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Disruptions;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Runtime;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning.Gateways;

/// <summary>Plans a cluster's gateways, which are its own or its pool's, and the Services that lead to them.</summary>
internal static class GatewayPlan
{
    public const string Unavailable = "GatewayUnavailable";

    private static readonly TimeSpan LongStart = TimeSpan.FromMinutes(1);

    public static void Plan(PlanDraft draft)
    {
        draft.Sharing.KeepLogins();
        if (draft.Spec.GatewayInForce() is not { } spec)
        {
            Remove(draft);
            return;
        }

        if (draft.Sharing.Pool is { } pool)
        {
            draft.Sharing.Route(pool);
        }
        else
        {
            RouteToOwn(draft, spec);
        }

        if (!HasOwn(draft))
        {
            const string Why = "the gateways of its pool serve the cluster";
            draft.Gateways.ToList().ForEach(pod => draft.DeletePod(pod, Why));
            Delete(draft, Living(draft).Count > 0 ? Policies(draft) : [], Why);
            return;
        }

        draft.Apply(GatewayBuilder.Disruptions(draft.Cluster, BudgetPlan.MinGateways(draft, spec.Instances)));
        draft.Apply(GatewayBuilder.Network(draft.Cluster, draft.Snapshot.Options.Namespace));

        var foreign = draft.Gateways.Where(p => p.Metadata.Label(Names.VolumeLabel) != draft.GatewayVolumeId).ToList();
        foreign.ForEach(pod => DeleteAtOnce(draft, pod, "the cluster has another volume now"));
        draft.OutdatedGateways = SetOf(draft, spec).Plan(foreign);
    }

    /// <summary>The gateways that Kubernetes takes for ready. One that is withdrawn from the Service may still have clients.</summary>
    public static List<V1Pod> Ready(PlanDraft draft) => draft.Sharing.Pool is not null ? [.. draft.Sharing.Ready]
        : Living(draft).FindAll(p => p.IsReady() && p.Metadata.Label(Names.VolumeLabel) == draft.GatewayVolumeId);

    /// <summary>Adds the gateways' activities and problems to the plan.</summary>
    /// <returns>Null once the cluster has no gateway and nothing is left of one.</returns>
    public static GatewayStatus? Tell(PlanDraft draft)
    {
        int ready = Ready(draft).Count(p => !p.IsWithdrawn());
        if (draft.Spec.GatewayInForce() is not { } spec || draft.Cluster.Metadata.DeletionTimestamp is not null)
        {
            // Until the removal is complete, the status makes the next plan go on with it.
            bool isLeft = draft.Spec.Paused || Living(draft).Count > 0 || draft.Snapshot.Refusals.Count > 0;
            return isLeft && draft.OldStatus.Gateway is { } old ? old with { ReadyInstances = ready } : null;
        }

        if (HasOwn(draft))
        {
            ReportOwnGateways(draft, spec, ready);
        }

        if ((draft.Sharing.Wanted ?? draft.Sharing.Pool) is not null)
        {
            draft.Sharing.Report(Unavailable, LongStart);
        }

        var status = new GatewayStatus
        {
            Endpoint = $"{Names.ClientHost(draft.Cluster)}:{Ports.Postgres}",
            ReadyInstances = ready,
            StoragePool = draft.Sharing.Pool?.ToString(),
            OutdatedInstances = !HasOwn(draft) ? 0 : draft.OutdatedGateways ?? draft.OldStatus.Gateway?.OutdatedInstances ?? 0,
        };
        return GatewayUsePlan.AddTo(status, draft, spec);
    }

    /// <summary>Reason and message of the condition <see cref="ConditionTypes.GatewayReady"/>.</summary>
    public static (string Reason, string Message) Describe(PlanDraft draft, GatewayStatus status, GatewaySpec spec)
    {
        string all = HasOwn(draft) && draft.Sharing.Pool is null ? Plural.Of(spec.Instances, "gateway")
            : Plural.Of(draft.Sharing.Instances, "shared gateway");
        string ready = $"{status.ReadyInstances} of {all} ready at {status.Endpoint}"
            + (status.Reads is not null && draft.Spec.Replicas == 0 ? "; spec.gateway.reads has no effect without spec.replicas" : "");
        return status switch
        {
            { ReadyInstances: 0 } => ("NoneReady", ready),
            { OutdatedInstances: 0 } => ("AcceptingConnections", ready),
            _ => ("Outdated", $"{ready}; {status.OutdatedInstances} outdated, and left running for their sessions: "
                + $"kubectl redoubt restart-gateways {draft.Name} {draft.Place} replaces them"),
        };
    }

    /// <summary>Deletes a gateway whose sessions cannot go on, without the time that it takes to drain.</summary>
    public static void DeleteAtOnce(PlanDraft draft, V1Pod pod, string why)
    {
        if (pod.Metadata.DeletionGracePeriodSeconds is null or > 1)
        {
            draft.Steps.Add(new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Metadata.Uid, 1, why));
        }
    }

    /// <summary>A cluster that waits for shared gateways starts none of its own.</summary>
    private static bool HasOwn(PlanDraft draft) => draft.Sharing.Wanted is null || (draft.Sharing.Pool is null && draft.Gateways.Count > 0);

    private static void RouteToOwn(PlanDraft draft, GatewaySpec spec)
    {
        var cluster = draft.Cluster;
        var clients = GatewayBuilder.Clients(cluster);
        clients.Spec.TrafficDistribution = GatewayBuilder.TrafficDistribution(spec, draft.Snapshot.Nodes);
        ReachabilityPlan.Apply(draft, clients, Living(draft));
        if (draft.HostsBranches)
        {
            var branches = GatewayBuilder.Branches(cluster);
            (branches.Spec.Selector, branches.Spec.TrafficDistribution) = (clients.Spec.Selector, clients.Spec.TrafficDistribution);
            draft.Apply(branches);
        }

        draft.Apply(GatewayBuilder.Links(cluster));
    }

    private static void ReportOwnGateways(PlanDraft draft, GatewaySpec spec, int ready)
    {
        var living = Living(draft);
        if (living.Select(p => p.Trouble()).FirstOrDefault(t => t is not null) is var (reason, message))
        {
            draft.Problems.Add(new Problem(reason, message));
        }
        else if (living.Count > 0 && ready == 0 && !draft.Waits(living.Max(p => p.CreationTimestamp()) + LongStart - draft.Snapshot.Now))
        {
            draft.Problems.Add(new Problem(
                Unavailable,
                $"No gateway is ready, so Service {Names.GatewayService(draft.Name)} takes no connections: "
                + $"see kubectl describe pod {living[0].Metadata.Name}",
                Blocks: draft.Sleep?.Since is not null));
        }
        else if (living.Find(p => p.Status?.Phase is null or "Pending") is { } pending)
        {
            PendingPlan.Check(draft, pending);
        }

        var withdrawn = Ready(draft).FindAll(p => p.IsWithdrawn());
        draft.Problems.AddRange(withdrawn.Select(p => new Problem(
            "GatewayUnreachable",
            $"{p.Name()} on node {p.Spec.NodeName} has stopped answering, and gets no new clients until it is back: check the node")));
        if (ready + withdrawn.Count < spec.Instances && !draft.Spec.Paused)
        {
            draft.Activities.Add($"Starting gateways ({ready} of {spec.Instances} ready)");
        }
    }

    private static void Remove(PlanDraft draft)
    {
        if (draft.OldStatus.Gateway is null && Living(draft).Count == 0)
        {
            return;
        }

        string name = Names.GatewayService(draft.Name);
        List<(ResourceType Type, string Name)> objects =
        [
            (ResourceType.Services, name), (ResourceType.Services, Names.GatewayLinkService(draft.Name)),
            .. Policies(draft),
        ];
        if (draft.HostsBranches)
        {
            objects.Add((ResourceType.Services, Names.BranchService(draft.Name)));
        }

        const string Why = "the spec asks for no gateway";
        Delete(draft, objects, Why);
        foreach (var pod in draft.Gateways)
        {
            DeleteAtOnce(draft, pod, Why);
        }
    }

    private static IEnumerable<(ResourceType, string)> Policies(PlanDraft draft) =>
        new[] { ResourceType.DisruptionBudgets, ResourceType.NetworkPolicies }.Select(type => (type, Names.GatewayService(draft.Name)));

    private static void Delete(PlanDraft draft, IEnumerable<(ResourceType Type, string Name)> objects, string why) =>
        draft.Steps.AddRange(objects.Select(o => new PlanStep.Delete(o.Type, draft.Key(o.Name), null, null, why)));

    private static List<V1Pod> Living(PlanDraft draft) => [.. draft.Gateways.Where(p => p.IsLiving())];

    private static GatewaySet SetOf(PlanDraft draft, GatewaySpec spec) => new(draft.Gateways, spec.Instances)
    {
        Build = number => GatewayBuilder.Pod(
            draft.Cluster, draft.Snapshot.Options.RunAsUser, Names.GatewayPod(draft.Name, number), draft.GatewayVolumeId,
            draft.StorageImage, draft.ServerCertificate),
        IsLost = pod => draft.NodeTrouble(pod) is not null,
        IsAway = pod => draft.IsAwayWithItsNode(pod) || draft.Drains.IsLeaving(pod),
        WouldBeTaken = draft.WouldBeTaken,
        Gate = draft.Rollout,
        Create = (pod, why, told) =>
        {
            SuccessorParts.AvoidSilentNodes(draft, pod);
            draft.Create(pod, why, told);
        },
        Delete = (pod, why, told) =>
        {
            draft.DeletePod(pod, why, told);
            return !draft.IsDeletionRefused(pod);
        },
    };
}
