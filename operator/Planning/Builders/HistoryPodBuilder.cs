using System.Globalization;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.History;
using Redoubt.Control.Resources;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// The pod in which <c>kubectl redoubt</c> runs a history command; the plugin names and creates it. It lacks
/// <see cref="Names.ClusterLabel"/> and has no port, so no Service, budget, PodMonitor or plan of the cluster sees it.
/// </summary>
public static class HistoryPodBuilder
{
    private const string LiveVolume = HistoryPod.LiveVolume, LiveFolder = "/etc/redoubt/live", PasswordFile = "password";
    private const string CacheAnnotation = "redoubt.dev/cache-size", CacheFile = "cache-size";

    /// <summary>Cache size of each of the pod's two servers, which read most pages once.</summary>
    private const int CacheMb = 1024;

    /// <summary>The pod's deadline. It ends a pod whose connection has died without either side noticing.</summary>
    private const long LongestSeconds = 24 * 3600;

    /// <summary>The volumes of a compute pod that are left out, because this pod's servers have no clients.</summary>
    private static readonly string[] UnusedVolumes = ["server-tls", "superuser", "app", "roles"];

    private static readonly string[] UnusedVariables =
    [
        Variables.RoleFile, Variables.ServerTlsDir, Variables.SuperuserPasswordFile, Variables.AppDatabase, Variables.AppUser,
        Variables.AppPasswordFile, Variables.RolePasswordsDir, Variables.DeclaredFile, Variables.LogFormat,
    ];

    /// <param name="userId">As <see cref="PodParts.PodSecurity"/> has it.</param>
    /// <param name="knowsAuthority">Whether the superuser's Secret has the CA of the server's certificate.</param>
    public static V1Pod Build(DatabaseCluster cluster, long? userId, string volumeId, ComputeImages images, bool knowsAuthority)
    {
        var view = WithoutClients(cluster);
        view.Spec.Compute.Resources = Resources(view.Spec.Compute.Resources);
        var pod = ComputePodBuilder.Build(view, userId, generation: 0, volumeId, images);
        var spec = pod.Spec;
        pod.Metadata = Metadata(cluster, volumeId);
        (spec.TerminationGracePeriodSeconds, spec.ActiveDeadlineSeconds) = (30, LongestSeconds);

        // The pod neither preempts others, nor takes a place that the cluster's scheduling rules reserve for the cluster.
        (spec.PriorityClassName, spec.TopologySpreadConstraints) = (null, null);
        spec.Affinity = spec.Affinity?.NodeAffinity is { } nodes ? new V1Affinity { NodeAffinity = nodes } : null;

        string[] liveFiles = knowsAuthority ? [PasswordFile, TlsIdentity.AuthoritiesFile] : [PasswordFile];
        spec.Volumes =
        [
            .. spec.Volumes.Where(v => !UnusedVolumes.Contains(v.Name)),
            PodParts.SecretFiles(LiveVolume, cluster.SuperuserSecret(), liveFiles),
        ];
        spec.Volumes.First(v => v.Name == ComputePodBuilder.PodVolume).DownwardAPI.Items =
            [new() { Path = CacheFile, FieldRef = new() { FieldPath = $"metadata.annotations['{CacheAnnotation}']" } }];

        // The container's limit of ephemeral storage, which the user can raise, bounds all scratch volumes.
        spec.Volumes.First(v => v.Name == "tmp").EmptyDir.SizeLimit = null;

        var compute = spec.Containers[0];
        List<V1EnvVar> own = [.. PodParts.Env(OwnVariables(cluster))];
        if (knowsAuthority)
        {
            // A cluster whose rollout waits has the image of release 0.4.0 for days, which verifies the primary only with this variable.
            own.Add(PodParts.Env("REDOUBT_HISTORY_LIVE_CA_FILE", $"{LiveFolder}/{TlsIdentity.AuthoritiesFile}"));
        }

        spec.Containers =
        [
            compute with
            {
                // The agent.sh of an older image drops its arguments, and would start a primary that fences the real one.
                Command =
                [
                    "/bin/sh", "-c",
                    $"[ -x {HistoryPod.Script} ] || exit {HistoryPod.ImageTooOld}; exec {HistoryPod.Script} wait {HistoryPod.Folder}",
                ],
                Ports = null,
                StartupProbe = null,
                LivenessProbe = null,
                ReadinessProbe = null,
                Env = [.. compute.Env.Where(e => !UnusedVariables.Contains(e.Name) && !own.Exists(o => o.Name == e.Name)), .. own],
                VolumeMounts =
                [
                    .. compute.VolumeMounts.Where(m => !UnusedVolumes.Contains(m.Name)),
                    PodParts.Mount(LiveVolume, LiveFolder, readOnly: true),
                ],
            },
        ];
        return pod;
    }

    /// <summary>A copy of the cluster from which the compute builder makes a pod without clients, such as a stream's reader.</summary>
    internal static DatabaseCluster WithoutClients(DatabaseCluster cluster)
    {
        var spec = KubernetesJson.Deserialize<DatabaseClusterSpec>(KubernetesJson.Serialize(cluster.Spec));
        spec.Bootstrap = new BootstrapSpec();
        if (spec.Compute.PodTemplate is { } template)
        {
            // Sidecars serve clients, so they are dropped. Ordinary init containers stay: they may install extensions.
            var setup = template.InitContainers?.Where(c => c.RestartPolicy is null).ToList();
            spec.Compute.PodTemplate = template with { Containers = null, InitContainers = setup };
        }

        var status = new DatabaseClusterStatus { StorageGeneration = cluster.Status?.StorageGeneration };
        return new DatabaseCluster { Metadata = cluster.Metadata, Spec = spec, Status = status };
    }

    /// <summary>Independent of the cluster's size. A quota may demand a CPU limit, so the pod gets one if the computes do.</summary>
    internal static ContainerResources Resources(ContainerResources? compute)
    {
        var limits = new Dictionary<string, ResourceQuantity> { ["memory"] = new("1Gi"), ["ephemeral-storage"] = new("10Gi") };
        var cpu = new ResourceQuantity("100m");
        if (compute?.Limits?.TryGetValue("cpu", out var limit) == true)
        {
            limits["cpu"] = limit.ToDecimal() < 2 ? limit : new ResourceQuantity("2");
            cpu = limit.ToDecimal() < cpu.ToDecimal() ? limit : cpu;
        }

        var requests = new Dictionary<string, ResourceQuantity>
        {
            ["cpu"] = cpu,
            ["memory"] = new("256Mi"),
            ["ephemeral-storage"] = new("512Mi"),
        };
        return new ContainerResources { Requests = requests, Limits = limits };
    }

    private static IEnumerable<KeyValuePair<string, string>> OwnVariables(DatabaseCluster cluster) =>
    [
        // This is the volume's mount point, not a subfolder, because a command spills into the folder only if it exists.
        new(Variables.DataDir, "/var/lib/redoubt"),
        new(Variables.DiskSizeFile, $"{ComputePodBuilder.PodFolder}/{CacheFile}"),
        .. new HistoryEnvironment
        {
            LiveHost = Names.ClientHost(cluster),
            LivePort = Ports.Postgres,
            LivePasswordFile = $"{LiveFolder}/{PasswordFile}",
            LiveTlsDir = LiveFolder,
            Database = cluster.Spec.Database.Name,
        }.ToVariables(),
    ];

    private static V1ObjectMeta Metadata(DatabaseCluster cluster, string volumeId)
    {
        var labels = Names.Labels(cluster.Name(), Names.History);
        labels.Remove(Names.ClusterLabel);
        (labels[Names.HistoryOfLabel], labels[Names.VolumeLabel]) = (cluster.Name(), volumeId);
        var metadata = new V1ObjectMeta
        {
            NamespaceProperty = cluster.Namespace(),
            Labels = labels,
            Annotations = new Dictionary<string, string> { [CacheAnnotation] = CacheMb.ToString(CultureInfo.InvariantCulture) },

            // To block the owner's deletion, its creator would need the right to update the cluster's finalizers.
            OwnerReferences = [Owners.Reference(cluster) with { BlockOwnerDeletion = null }],
        };
        PodMetadataPlan.Put(cluster, metadata);
        return metadata;
    }
}
