using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Gateways;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>Plans the extra objects and rules of a cluster that hosts branches. A cluster that never had a branch gets none.</summary>
public static class BranchHostPlan
{
    private const int MostNamed = 5;

    /// <summary>The gateways' routes: one for each branch that has a volume.</summary>
    /// <remarks>
    /// A gateway refuses the whole list if an id is malformed, the cluster's, or there twice. Another namespace can name any id, and a
    /// restored copy of it names the original's. So a volume's route goes to the branch with the best proof.
    /// </remarks>
    public static RouteList Routes(DatabaseCluster? cluster, IEnumerable<DatabaseBranch> branches)
    {
        string?[] roots = [cluster?.Status?.VolumeId, cluster?.Status?.GatewayVolume?.VolumeId];
        var routes =
            from branch in branches
            let volume = branch.Status?.VolumeId
            where Guid.TryParseExact(volume, "D", out var id) && id.ToString("D") == volume && !roots.Contains(volume)
            orderby branch.IsCrossNamespace(), VolumeProof.IsMarked(branch, volume!) descending, branch.Status!.Refusal is not null
            select new BranchRoute(branch.StoredName(), volume!) { Refusal = branch.Status!.Refusal };
        return new RouteList([.. routes.DistinctBy(route => route.Volume)]);
    }

    /// <summary>Applies the branch pods' ServiceAccount, and the additional network policies for storage and the gateways.</summary>
    internal static void Plan(PlanDraft draft)
    {
        ReportUnwatched(draft);
        if (!draft.HostsBranches)
        {
            return;
        }

        string name = BranchNames.Shared(draft.Name);
        var branches = new Dictionary<string, string> { [BranchNames.ClusterLabel] = draft.Name };
        var gateways = Names.Selector(draft.Name, Names.Gateway);
        draft.Apply(new V1ServiceAccount { Metadata = Owners.Owned(draft.Cluster, name), AutomountServiceAccountToken = false });
        var serving = draft.Sharing.Pool is { } pool ? PoolNames.Peer(pool, Names.Gateway) : Pods(gateways);
        var manager = PolicyBuilder.Operator(draft.Snapshot.Options.Namespace);
        Admit(name, branches, PolicyBuilder.From(Ports.Postgres, serving), PolicyBuilder.From(Ports.ComputeHttp, manager));
        V1NetworkPolicyPeer[] callers = [Pods(branches), .. draft.Snapshot.BranchPeers];
        Admit($"{name}-storage", Names.Selector(draft.Name, Names.Storage), PolicyBuilder.From(Ports.StorageGrpc, callers));
        Admit(
            $"{name}-gateway", gateways, PolicyBuilder.From(Ports.GatewayLink, callers),
            new V1NetworkPolicyIngressRule { Ports = [PolicyBuilder.Port(Ports.GatewayBranches)] });

        void Admit(string policy, Dictionary<string, string> pods, params V1NetworkPolicyIngressRule[] rules) =>
            draft.Apply(PolicyBuilder.Ingress(Owners.Owned(draft.Cluster, policy), new() { MatchLabels = pods }, rules));
    }

    /// <summary>Further names in the cluster's own certificate: the branches' Service, and the server names that select a branch.</summary>
    internal static IEnumerable<string> Hosts(PlanDraft draft) => draft.HostsBranches && draft.Spec.GatewayInForce() is not null
        ? [.. GatewayBuilder.Domains(draft.Cluster).Select(domain => "*." + domain), .. Names.BranchHosts(draft.Cluster)]
        : [];

    /// <summary>Why the cluster cannot get another volume, which would lack its branches. Null if it has no branches.</summary>
    internal static string? AgainstAnotherVolume(PlanDraft draft)
    {
        List<string> names = [.. draft.Snapshot.Branches.Where(b => b.TakesStorage()).Select(BranchNames.Shown)];
        if (names.Count > 0)
        {
            string more = names.Count > MostNamed ? $" and {names.Count - MostNamed} more" : "";
            return $"it would lose its branches ({string.Join(", ", names.Take(MostNamed))}{more}); delete or detach them, and it goes on";
        }

        // Storage may report branches whose objects are gone or cannot be listed.
        int stored = draft.Copies.Max(c => c.Report?.Storage?.Branches?.Count) ?? 0;
        return stored == 0 ? null
            : $"its storage still holds {Plural.Of(stored, "branch volume")}; see kubectl get dbb, and the condition Orphans";
    }

    /// <summary>Why it is too early to tell whether the cluster has branches, as just after the operator's start. Otherwise null.</summary>
    internal static string? AgainstDeciding(PlanDraft draft)
    {
        if (draft.Snapshot is not { HadBranches: true, KnowsBranches: false } || draft.Copies.Any(c => c.Report?.Storage is not null))
        {
            return null;
        }

        draft.CheckAgain(TimeSpan.FromSeconds(1));
        return "the operator has not listed its branches yet";
    }

    /// <summary>Whether a copy that serves has to stay, because another one lacks a branch or a snapshot.</summary>
    internal static bool AwaitsOthers(PlanDraft draft, CopyState copy)
    {
        if (draft.Copies.FirstOrDefault(c => c != copy && draft.Inventory.Lacks(c.Index)) is not { } lacking)
        {
            return false;
        }

        if (!draft.AwaitsBranches)
        {
            draft.AwaitsBranches = true;
            draft.Activities.Add($"Waiting until all branches are complete on {lacking.Name}");
        }

        return true;
    }

    private static void ReportUnwatched(PlanDraft draft)
    {
        var options = draft.Snapshot.Options;
        if (draft.Spec.Branches is { } allowed
            && (options.WatchNamespace is not null || allowed.Namespaces?.Any(options.ExcludeNamespaces.Contains) == true))
        {
            draft.Problems.Add(new Problem(
                "NamespaceNotWatched",
                "spec.branches allows a namespace that the operator does not watch, so branches there are not served: "
                + "remove it, or change watchNamespace and excludeNamespaces of the chart"));
        }
    }

    private static V1NetworkPolicyPeer Pods(Dictionary<string, string> labels) => new() { PodSelector = new() { MatchLabels = labels } };
}
