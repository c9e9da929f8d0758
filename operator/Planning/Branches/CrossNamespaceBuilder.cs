using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>Builds what differs for a branch in another namespace than its cluster. Its team can read all that is put there.</summary>
internal static class CrossNamespaceBuilder
{
    /// <summary>The branch's namespace has it already, and its pull secrets apply if the cluster names none.</summary>
    public const string ServiceAccount = "default";

    /// <summary>The parts of the cluster's spec that the branch's pod gets. A field that is not listed stays in its namespace.</summary>
    public static DatabaseClusterSpec Inherited(DatabaseClusterSpec spec) => new()
    {
        Postgres = spec.Postgres,
        Database = new() { Name = spec.Database.Name, Owner = spec.Database.Owner },
        Compute = new()
        {
            Resources = spec.Compute.Resources,
            CacheSize = spec.Compute.CacheSize,
            PrefetchMemory = spec.Compute.PrefetchMemory,
        },
        Settings = spec.Settings,
        Gateway = spec.GatewayInForce(),
        Storage = spec.Storage,
        Images = spec.Images,
        PodMetadata = spec.PodMetadata,
        Monitoring = new() { LoadHistory = spec.Monitoring.LoadHistory },
    };

    /// <summary>Admits the cluster's gateways and the operator to the branch's pod. The cluster's policy ends at its namespace.</summary>
    public static V1NetworkPolicy Network(DatabaseBranch branch, DatabaseCluster cluster, string operatorNamespace)
    {
        var gateways = cluster.PresentGateways() is { } pool
            ? PoolNames.Peer(pool, Names.Gateway)
            : Pods([cluster.Namespace()], Names.Selector(cluster.Name(), Names.Gateway));
        return PolicyBuilder.Ingress(
            BranchBuilder.Metadata(branch, BranchNames.Policy(branch.Name())),
            new() { MatchLabels = new Dictionary<string, string> { [BranchNames.BranchLabel] = branch.Name() } },
            PolicyBuilder.From(Ports.Postgres, gateways),
            PolicyBuilder.From(Ports.ComputeHttp, PolicyBuilder.Operator(operatorNamespace)));
    }

    /// <summary>The pods of a cluster's branches in other namespaces, for the policies of its storage and its gateways.</summary>
    public static V1NetworkPolicyPeer BranchPods(ObjectKey cluster, IEnumerable<string> namespaces) =>
        Pods(namespaces, new() { [BranchNames.ClusterLabel] = BranchNames.QualifiedCluster(cluster) });

    private static V1NetworkPolicyPeer Pods(IEnumerable<string> namespaces, Dictionary<string, string> labels) =>
        new() { NamespaceSelector = PoolNames.Namespaces(namespaces), PodSelector = new() { MatchLabels = labels } };
}
