using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>The Services of a cluster.</summary>
public static class ServiceBuilder
{
    /// <summary>Gives every storage pod its DNS name, also before it is ready: the segments must find each other to become ready.</summary>
    public static V1Service Storage(DatabaseCluster cluster) => new()
    {
        Metadata = Owners.Owned(cluster, Names.StorageService(cluster.Metadata.Name), Names.Storage),
        Spec = new V1ServiceSpec
        {
            Type = "ClusterIP",
            ClusterIP = "None",
            PublishNotReadyAddresses = true,
            Selector = Names.Selector(cluster.Metadata.Name, Names.Storage),
            Ports =
            [
                // A service mesh would go by the name; the port carries TLS and raw streams.
                new V1ServicePort { Name = "grpc", Port = Ports.StorageGrpc, TargetPort = "grpc", Protocol = "TCP", AppProtocol = "tcp" },
                new V1ServicePort { Name = "http", Port = Ports.StorageHttp, TargetPort = "http", Protocol = "TCP" },
            ],
        },
    };

    /// <summary>Leads to the one compute pod that the operator means, never to one that it has replaced.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="computePod">Name of the pod; null while there is none.</param>
    public static V1Service ReadWrite(DatabaseCluster cluster, string? computePod)
    {
        var selector = Names.Selector(cluster.Metadata.Name, Names.Compute);
        selector[Names.PodLabel] = computePod ?? "none";
        var service = Postgres(cluster, Names.ReadWriteService(cluster.Metadata.Name), selector);

        // The operator chooses the one pod. Its readiness would only add the kubelet's delay and the node controller's guesses.
        service.Spec.PublishNotReadyAddresses = true;
        return service;
    }

    /// <summary>Leads to replicas, without those that lag far behind.</summary>
    public static V1Service ReadOnly(DatabaseCluster cluster)
    {
        var selector = Names.Selector(cluster.Metadata.Name, Names.Replica);
        selector[Names.FreshLabel] = "yes";
        return Postgres(cluster, Names.ReadOnlyService(cluster.Metadata.Name), selector);
    }

    /// <summary>Leads to every PostgreSQL that answers.</summary>
    public static V1Service Read(DatabaseCluster cluster) =>
        Postgres(cluster, Names.ReadService(cluster.Metadata.Name), Names.ComputeSelector(cluster.Metadata.Name));

    /// <summary>Leads to the pod of a point-in-time replica, which has the same name.</summary>
    public static V1Service PointInTime(DatabaseCluster cluster, string name) =>
        Postgres(cluster, name, new(Names.Selector(cluster.Metadata.Name, Names.PointInTime)) { [Names.PodLabel] = name });

    private static V1Service Postgres(DatabaseCluster cluster, string name, Dictionary<string, string> selector) => new()
    {
        Metadata = Owners.Owned(cluster, name, Names.Compute),
        Spec = new V1ServiceSpec
        {
            Type = "ClusterIP",
            Selector = selector,
            Ports = [new V1ServicePort { Name = "postgres", Port = Ports.Postgres, TargetPort = "postgres", Protocol = "TCP", AppProtocol = "tcp" }],
        },
    };
}
