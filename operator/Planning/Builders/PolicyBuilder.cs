using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Api;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>Who may talk to the pods, who may evict them, and who they are.</summary>
public static class PolicyBuilder
{
    /// <summary>
    /// How many copies must stay. A number: anything else is counted through the scale of the pods' owner, which a cluster does not have.
    /// A copy that is not ready may be evicted, as that takes nothing away, unless it has just been started in order to move.
    /// </summary>
    public static V1PodDisruptionBudget StorageDisruptions(DatabaseCluster cluster, int minAvailable, bool keepsUnready) => new()
    {
        Metadata = Owners.Owned(cluster, Names.StorageService(cluster.Metadata.Name), Names.Storage),
        Spec = new V1PodDisruptionBudgetSpec
        {
            MinAvailable = minAvailable,
            UnhealthyPodEvictionPolicy = keepsUnready ? "IfHealthyBudget" : "AlwaysAllow",
            Selector = new V1LabelSelector { MatchLabels = Names.Selector(cluster.Metadata.Name, Names.Storage) },
        },
    };

    /// <summary>One budget for the primary and the replicas: a pod that two budgets select cannot be evicted at all.</summary>
    public static V1PodDisruptionBudget ComputeDisruptions(DatabaseCluster cluster, int minAvailable, bool keepsUnready) => new()
    {
        Metadata = Owners.Owned(cluster, Names.ReplicaBudget(cluster.Metadata.Name), Names.Replica),
        Spec = new V1PodDisruptionBudgetSpec
        {
            MinAvailable = minAvailable,
            UnhealthyPodEvictionPolicy = keepsUnready ? "IfHealthyBudget" : "AlwaysAllow",
            Selector = new V1LabelSelector { MatchLabels = Names.ComputeSelector(cluster.Metadata.Name) },
        },
    };

    /// <summary>An identity of its own without any right; no token is mounted.</summary>
    public static V1ServiceAccount ServiceAccount(DatabaseCluster cluster)
    {
        var metadata = Owners.Owned(cluster, Names.ServiceAccount(cluster.Metadata.Name));
        metadata.Annotations = cluster.Spec.ServiceAccountAnnotations?.ToDictionary();
        return new V1ServiceAccount { Metadata = metadata, AutomountServiceAccountToken = false };
    }

    /// <summary>Storage takes log and page requests from its own cluster, and from storage of one that is made from its snapshot; the operator orders snapshots.</summary>
    public static V1NetworkPolicy StorageNetwork(DatabaseCluster cluster, string operatorNamespace) => Network(
        cluster, Names.Storage, Names.ComputeSelector(cluster.Metadata.Name, Names.Storage), Ports.StorageHttp, operatorNamespace,
        new V1NetworkPolicyIngressRule
        {
            FromProperty =
            [
                new V1NetworkPolicyPeer { PodSelector = new V1LabelSelector { MatchLabels = Names.Selector(cluster.Metadata.Name) } },
                new V1NetworkPolicyPeer { PodSelector = new V1LabelSelector { MatchLabels = new Dictionary<string, string> { [Names.SourceLabel] = cluster.Metadata.Name } } },
                Operator(operatorNamespace),
                new() { PodSelector = new() { MatchLabels = new Dictionary<string, string> { [Names.HistoryOfLabel] = cluster.Name() } } },
            ],
            Ports = [Port(Ports.StorageGrpc)],
        });

    /// <summary>PostgreSQL takes connections from everywhere; passwords guard it. So do containers of the spec that name a port, for example a pooler.</summary>
    public static V1NetworkPolicy ComputeNetwork(DatabaseCluster cluster, string operatorNamespace, string component = Names.Compute)
    {
        var more = cluster.Spec.Compute.PodTemplate;
        var ports = (more?.InitContainers ?? []).Concat(more?.Containers ?? []).SelectMany(c => c.Ports ?? []).Select(p => new V1NetworkPolicyPort { Port = p.ContainerPort, Protocol = p.Protocol ?? "TCP" });
        return Network(
            cluster, component, Names.ComputeSelector(cluster.Metadata.Name, component), Ports.ComputeHttp, operatorNamespace,
            new V1NetworkPolicyIngressRule { Ports = [Port(Ports.Postgres), .. ports] });
    }

    /// <summary>Makes the Prometheus operator scrape all pods of the cluster.</summary>
    public static PodMonitor PodMonitor(DatabaseCluster cluster)
    {
        var metadata = Owners.Owned(cluster, cluster.Metadata.Name);
        foreach (var (name, value) in cluster.Spec.Monitoring.Labels ?? new Dictionary<string, string>())
        {
            metadata.Labels.TryAdd(name, value);
        }

        return new PodMonitor
        {
            Metadata = metadata,
            Spec = new PodMonitorSpec
            {
                Selector = new V1LabelSelector { MatchLabels = Names.Selector(cluster.Metadata.Name) },
                PodMetricsEndpoints =
                [
                    new PodMetricsEndpoint
                    {
                        Port = "http",

                        // Thanos and Grafana Cloud overwrite "cluster" with the Kubernetes cluster; it stays for queries that use it.
                        Relabelings = [.. ((string[])["redoubt_cluster", "cluster"]).Select(l => new Dictionary<string, object> { ["targetLabel"] = l, ["replacement"] = cluster.Metadata.Name })],
                    },
                ],
            },
        };
    }

    internal static V1NetworkPolicy Network(
        DatabaseCluster cluster, string role, Dictionary<string, string> pods, int httpPort, string operatorNamespace, V1NetworkPolicyIngressRule service)
    {
        var status = new V1NetworkPolicyIngressRule
        {
            FromProperty = [Operator(operatorNamespace)],
            Ports = [Port(httpPort)],
        };
        if (cluster.Spec.Monitoring.PodMonitor)
        {
            // Prometheus may run in any namespace.
            status.FromProperty.Add(new V1NetworkPolicyPeer { NamespaceSelector = new V1LabelSelector() });
        }

        return Ingress(Owners.Owned(cluster, $"{cluster.Metadata.Name}-{role}", role), new() { MatchLabels = pods }, service, status);
    }

    internal static V1NetworkPolicy Ingress(V1ObjectMeta metadata, V1LabelSelector pods, params V1NetworkPolicyIngressRule[] rules) =>
        new() { Metadata = metadata, Spec = new V1NetworkPolicySpec { PodSelector = pods, PolicyTypes = ["Ingress"], Ingress = [.. rules] } };

    internal static V1NetworkPolicyIngressRule From(int port, params V1NetworkPolicyPeer[] peers) =>
        new() { FromProperty = [.. peers], Ports = [Port(port)] };

    internal static V1NetworkPolicyPeer Operator(string operatorNamespace) => new()
    {
        NamespaceSelector = new V1LabelSelector { MatchLabels = new Dictionary<string, string> { ["kubernetes.io/metadata.name"] = operatorNamespace } },
        PodSelector = new V1LabelSelector { MatchLabels = new Dictionary<string, string> { ["app.kubernetes.io/name"] = "redoubt-operator" } },
    };

    internal static V1NetworkPolicyPort Port(int port) => new() { Port = port, Protocol = "TCP" };
}
