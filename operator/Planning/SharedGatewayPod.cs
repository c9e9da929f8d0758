using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>A pool's gateway, as one of its clusters sees it. The cluster's plans query it, but never change it.</summary>
internal sealed record SharedGatewayPod : V1Pod
{
    /// <summary>On the Secret with a cluster's logins: their <see cref="ListedTenant.SleepId"/>, and their key.</summary>
    public const string SleepAnnotation = "redoubt.dev/sleep-id", LoginsKey = "logins.json";

    public SharedGatewayPod(V1Pod pod, ObjectKey pool, ObjectKey cluster, ServedTenant? served)
        : base(pod)
    {
        (Pool, Path, Served) = (pool, $"/tenants/{cluster}", served);
        Metadata = pod.Metadata with { Name = ObjectKey.Of(pod).ToString(), Uid = $"{pod.Uid()}/{cluster}" };
    }

    public ObjectKey Pool { get; }

    /// <summary>The path prefix of the cluster's routes on the gateway's status port.</summary>
    public string Path { get; }

    /// <summary>Null: it has no order for the cluster.</summary>
    public ServedTenant? Served { get; }

    public static string? VolumeOf(DatabaseCluster cluster) => cluster.Status?.GatewayVolume?.VolumeId ?? cluster.Status?.VolumeId;

    /// <summary>Null unless the cluster sleeps, and has given up its pod.</summary>
    public static string? SleepOf(DatabaseCluster cluster) =>
        cluster.Status is { Sleep.ReleasedPod: { } pod, Epoch: { } epoch } ? ListedTenant.SleepId(pod, epoch) : null;
}
