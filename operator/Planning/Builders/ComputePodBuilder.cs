using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Load;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// The compute pod. It is never restarted in place: whatever ends it, the next one has a new name, so that a pod that was
/// fenced cannot come back by itself and fence its successor.
/// </summary>
public static class ComputePodBuilder
{
    private const string ServerTlsFolder = "/etc/redoubt/server-tls";
    private const string RolesFolder = "/etc/redoubt/roles";
    internal const string PodFolder = "/etc/redoubt/pod";
    internal const string PodVolume = "pod";
    private const string AgentFolder = "/redoubt";
    private const string AgentVolume = Names.Agent;

    /// <summary>What a pod does is told by its label alone, which its process sees in a file: a replica that becomes the primary needs no other pod.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="userId">As <see cref="PodParts.PodSecurity"/> has it.</param>
    /// <param name="generation">Number of the pod.</param>
    /// <param name="volumeId">Id of the volume.</param>
    /// <param name="images">What it is made from.</param>
    /// <param name="isReplica">What it begins as.</param>
    /// <param name="certificate">Secret with what clients are shown; null: the cluster's own.</param>
    public static V1Pod Build(DatabaseCluster cluster, long? userId, long generation, string volumeId, ComputeImages images, bool isReplica = false, string? certificate = null)
    {
        var spec = cluster.Spec;
        var name = Names.ComputePod(cluster.Metadata.Name, generation);
        var metadata = Owners.Owned(cluster, name, Names.Compute);
        metadata.Labels[Names.PodLabel] = name;
        metadata.Labels[Names.ReachableLabel] = "yes";
        if (isReplica)
        {
            metadata.Labels[Names.RoleLabel] = Names.Replica;
            metadata.Labels[Names.FreshLabel] = "yes";
        }
        else if (cluster.Status?.Restore?.Follows == true)
        {
            metadata.Labels[Names.FollowLabel] = "yes";
        }

        var followedKeys = ObjectStoreParts.FollowedKeys(cluster).ToList();
        var extensions = new ExtensionVolumes(images.Extensions);

        return PodParts.Hashed(cluster, new V1Pod
        {
            Metadata = metadata.WithIdentityFor((VolumeOrigin.Of(cluster) as VolumeOrigin.Following)?.Store),
            Spec = PodParts.Spec(cluster, Names.Compute, userId) with
            {
                RestartPolicy = "Never",
                TerminationGracePeriodSeconds = 60,
                Affinity = PodParts.Affinity(cluster, Names.Compute, PodParts.NodeAffinity(cluster, Names.Compute)),

                // The primary and its replicas in different zones and on different nodes, where that can be.
                TopologySpreadConstraints = PodParts.Spread(cluster, Names.Compute, Names.ComputeSelector(cluster.Metadata.Name), given: null, cluster.Spec.Storage.TopologyKey, "kubernetes.io/hostname"),
                InitContainers = images.Agent is { } agent ? [AgentCopy(cluster, agent)] : null,
                Containers =
                [
                    PodParts.Server(cluster) with
                    {
                        Name = Names.Compute,
                        Image = images.Postgres,
                        Command = [images.Agent is null ? AgentFolder + "/Redoubt.Compute" : AgentFolder + "/agent.sh"],
                        Env = Env(cluster, volumeId, images),
                        Ports =
                        [
                            new V1ContainerPort { Name = "postgres", ContainerPort = Ports.Postgres, Protocol = "TCP" },
                            new V1ContainerPort { Name = "http", ContainerPort = Ports.ComputeHttp, Protocol = "TCP" },
                        ],
                        Resources = PodParts.Resources(spec.Compute.Resources),
                        ReadinessProbe = PodParts.Probe("/readyz", "http", periodSeconds: 1, failures: 3, timeoutSeconds: 3),
                        VolumeMounts =
                        [
                            PodParts.Mount("cache", "/var/lib/redoubt"),
                            PodParts.Mount("config", "/etc/redoubt/postgres", readOnly: true),
                            PodParts.Mount("tls", PodParts.TlsFolder, readOnly: true),
                            PodParts.Mount("server-tls", ServerTlsFolder, readOnly: true),
                            PodParts.Mount("superuser", "/etc/redoubt/superuser", readOnly: true),
                            PodParts.Mount("app", "/etc/redoubt/app", readOnly: true),
                            PodParts.Mount("roles", RolesFolder, readOnly: true),
                            PodParts.Mount(PodVolume, PodFolder, readOnly: true),
                            PodParts.Mount("tmp", "/tmp"),
                            PodParts.Mount("shm", "/dev/shm"),
                            .. followedKeys.Select(v => PodParts.Mount(v.Name, ObjectStoreParts.SourceFolder, readOnly: true)),
                            .. images.Agent is null ? Array.Empty<V1VolumeMount>() : [PodParts.Mount(AgentVolume, AgentFolder, readOnly: true)],
                            .. extensions.Mounts,
                        ],
                    },
                ],
                Volumes =
                [
                    PodParts.Scratch("cache"), // the agent keeps it within spec.compute.cacheSize, which may change; a limit of the volume may not
                    new V1Volume
                    {
                        Name = "config",
                        ConfigMap = new V1ConfigMapVolumeSource { Name = Names.PostgresConfig(cluster.Metadata.Name), DefaultMode = 0x124 }, // 0444
                    },
                    PodParts.TlsFiles(cluster, Names.Compute),
                    PodParts.ServerTlsFiles(cluster, certificate),
                    PodParts.SecretFiles("superuser", cluster.SuperuserSecret(), "password"),
                    PodParts.SecretFiles("app", cluster.AppSecret(), "password"),
                    PodParts.RolePasswords(cluster),
                    new V1Volume
                    {
                        Name = PodVolume,
                        DownwardAPI = new V1DownwardAPIVolumeSource
                        {
                            DefaultMode = 0x124, // 0444
                            Items = [LabelFile("role", Names.RoleLabel), .. Follows(cluster) ? (V1DownwardAPIVolumeFile[])[LabelFile("follow", Names.FollowLabel)] : []],
                        },
                    },
                    PodParts.Scratch("tmp", "1Gi"),
                    PodParts.Scratch("shm", medium: "Memory"), // parallel queries share memory there; the runtime's own is 64 MiB
                    .. followedKeys,
                    .. images.Agent is null ? Array.Empty<V1Volume>() : [PodParts.Scratch(AgentVolume)],
                    .. extensions.Volumes,
                ],
            },
        }, spec.Compute.PodTemplate);
    }

    private static bool Follows(DatabaseCluster cluster) => VolumeOrigin.Of(cluster) is VolumeOrigin.Following;

    private static V1DownwardAPIVolumeFile LabelFile(string path, string label) =>
        new() { Path = path, FieldRef = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = $"metadata.labels['{label}']" } };

    /// <summary>Puts the agent beside a PostgreSQL that somebody else has packed. It asks for as much as that one, which costs nothing: they run one after the other.</summary>
    private static V1Container AgentCopy(DatabaseCluster cluster, string image) => PodParts.Container(cluster) with
    {
        Name = Names.Agent,
        Image = image,
        Command = [AgentFolder + "/agent.sh", "copy", "/agent"],
        Resources = PodParts.Resources(cluster.Spec.Compute.Resources),
        VolumeMounts = [PodParts.Mount(AgentVolume, "/agent")],
    };

    private static List<V1EnvVar> Env(DatabaseCluster cluster, string volumeId, ComputeImages images)
    {
        var spec = cluster.Spec;
        var prefetch = Math.Max(1, (long)(new ResourceQuantity(spec.Compute.PrefetchMemory).ToDecimal() / (1024 * 1024)));
        var settings = new ComputeEnvironment
        {
            RoleFile = PodFolder + "/role",
            FollowFile = Follows(cluster) ? PodFolder + "/follow" : null,
            DataDir = "/var/lib/redoubt/data",
            HttpListen = $"$(POD_IP):{Ports.ComputeHttp}",

            // Where it is in an image that somebody else has built, agent.sh finds out.
            PgBin = images.Agent is null ? $"/usr/lib/postgresql/{spec.Postgres.Version}/bin" : null,
            Shim = AgentFolder + "/pgshim.so",
            Extensions = images.Extensions,
            Port = Ports.Postgres,
            ListenAddresses = "$(POD_IP),127.0.0.1",
            ParametersFile = "/etc/redoubt/postgres/" + PostgresConfigBuilder.ParametersKey,
            HbaFile = "/etc/redoubt/postgres/" + PostgresConfigBuilder.HbaKey,
            ServerTlsDir = ServerTlsFolder,
            SuperuserPasswordFile = "/etc/redoubt/superuser/password",
            AppDatabase = spec.Database.Name,
            AppUser = spec.Database.Owner,
            AppPasswordFile = "/etc/redoubt/app/password",
            DeclaredFile = "/etc/redoubt/postgres/" + PostgresConfigBuilder.DeclaredKey,
            RolePasswordsDir = RolesFolder,
            CacheSizeMb = prefetch,
            DiskSizeFile = "/etc/redoubt/postgres/" + PostgresConfigBuilder.CacheSizeKey,
            LoadHistory = LoadRetention.ToVariable(spec.Monitoring.LoadHistory),
            InitDb = ComputeEnvironment.InitDbVariables(spec.Bootstrap.InitDb),
        };
        return
        [
            .. PodParts.SharedEnv(cluster, volumeId),

            // Storage keeps what each replica reads by its name.
            new V1EnvVar { Name = Variables.Name, ValueFrom = new V1EnvVarSource { FieldRef = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = "metadata.name" } } },
            .. PodParts.Env(settings.WithFollowed(cluster).ToVariables()),
            .. PodParts.Tuning(cluster, ProcessRoles.Primary),
        ];
    }
}
