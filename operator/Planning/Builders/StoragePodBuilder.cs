using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>The pod of one copy. Its host name stays the same for the life of the volume, also when the copy moves.</summary>
public static class StoragePodBuilder
{
    public const string DataDir = "/var/lib/redoubt/data";

    public static V1Pod Build(
        DatabaseCluster cluster, long? userId, int index, string? zone, string volumeId, string image, bool hasDefaultHistory = false,
        string? name = null)
    {
        var spec = cluster.Spec;
        var window = spec.History?.Length() ?? (hasDefaultHistory ? HistorySpec.DefaultLength : TimeSpan.Zero);
        var host = Names.StoragePod(cluster.Metadata.Name, index, Names.StorageGeneration(cluster));
        name ??= host;
        var metadata = Owners.Owned(cluster, name, Names.Storage);
        metadata.Labels[Names.IndexLabel] = index.ToString();
        if (zone is not null)
        {
            metadata.Labels[Names.ZoneLabel] = zone;
        }

        if (cluster.Status?.Restore is { Cluster: { } source })
        {
            metadata.Labels[Names.SourceLabel] = source;
        }

        return PodParts.Hashed(cluster, new V1Pod
        {
            Metadata = metadata.WithIdentityFor(cluster.Spec.ObjectStore, VolumeOrigin.Of(cluster).Store),
            Spec = PodParts.Spec(cluster, Names.Storage, userId) with
            {
                Hostname = host,
                Subdomain = Names.StorageService(cluster.Metadata.Name),
                RestartPolicy = "Always",
                TerminationGracePeriodSeconds = 30,
                Affinity = Affinity(cluster, zone),
                TopologySpreadConstraints = PodParts.Spread(
                    cluster, Names.Storage, Names.Selector(cluster.Metadata.Name, Names.Storage), zone is null ? null : spec.Storage.TopologyKey, zone is null ? [spec.Storage.TopologyKey] : []),
                Containers =
                [
                    Container(cluster, image) with
                    {
                        Env =
                        [
                            .. PodParts.SharedEnv(cluster, volumeId), .. PodParts.Env(Settings(cluster, index, zone, window).ToVariables()),
                            .. PodParts.Tuning(cluster, ProcessRoles.Storage),
                        ],
                        Resources = PodParts.Resources(spec.Storage.Resources),
                        VolumeMounts =
                        [
                            PodParts.Mount("data", "/var/lib/redoubt"),
                            PodParts.Mount("tls", PodParts.TlsFolder, readOnly: true),
                            PodParts.Mount("tmp", "/tmp"),
                            .. ObjectStoreParts.Mounts(cluster),
                        ],
                    },
                ],
                Volumes =
                [
                    new V1Volume
                    {
                        Name = "data",
                        PersistentVolumeClaim = new V1PersistentVolumeClaimVolumeSource { ClaimName = name },
                    },
                    PodParts.TlsFiles(cluster, Names.Storage),
                    PodParts.Scratch("tmp", "256Mi"),
                    .. ObjectStoreParts.Volumes(cluster),
                ],
            },
        }, spec.Storage.PodTemplate);
    }

    /// <summary>What a storage pod's container has in common with that of a pool's node.</summary>
    internal static V1Container Container(DatabaseCluster cluster, string image) => PodParts.Server(cluster) with
    {
        Name = Names.Storage,
        Image = image,
        Command = ["/redoubt/Redoubt.Storage"],
        Ports =
        [
            new V1ContainerPort { Name = "grpc", ContainerPort = Ports.StorageGrpc, Protocol = "TCP" },
            new V1ContainerPort { Name = "http", ContainerPort = Ports.StorageHttp, Protocol = "TCP" },
        ],
        ReadinessProbe = PodParts.Probe("/readyz", "http", periodSeconds: 2, failures: 3, timeoutSeconds: 3),
    };

    private static StorageEnvironment Settings(DatabaseCluster cluster, int index, string? zone, TimeSpan window) => new StorageEnvironment
    {
        Index = index,
        Zone = zone ?? "none",
        DataDir = DataDir,
        Listen = $"$(POD_IP):{Ports.StorageGrpc}",
        HttpListen = $"$(POD_IP):{Ports.StorageHttp}",
        HistoryWindowMs = window > TimeSpan.Zero ? (long)window.TotalMilliseconds : null,
        HistoryMaxBytes = cluster.Spec.History?.MaxBytes(),
    }.WithStores(cluster);

    private static V1Affinity? Affinity(DatabaseCluster cluster, string? zone)
    {
        var apart = new V1PodAffinityTerm
        {
            TopologyKey = "kubernetes.io/hostname",
            LabelSelector = new V1LabelSelector { MatchLabels = Names.Selector(cluster.Metadata.Name, Names.Storage) },
        };
        var nodes = zone is null
            ? PodParts.NodeAffinity(cluster, Names.Storage)
            : PodParts.NodeAffinity(cluster, Names.Storage, new V1NodeSelectorRequirement { Key = cluster.Spec.Storage.TopologyKey, OperatorProperty = "In", Values = [zone] });
        return PodParts.Affinity(cluster, Names.Storage, nodes, cluster.Spec.Storage.AntiAffinity == "Required"
            ? new V1PodAntiAffinity { RequiredDuringSchedulingIgnoredDuringExecution = [apart] }
            : new V1PodAntiAffinity { PreferredDuringSchedulingIgnoredDuringExecution = [new V1WeightedPodAffinityTerm { Weight = 100, PodAffinityTerm = apart }] });
    }
}
