using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>What storage and compute pods have in common: the restricted Pod Security profile, probes, volumes, the hash.</summary>
public static class PodParts
{
    /// <summary>What the pods of a cluster have in common, as yet without containers, volumes and affinity.</summary>
    public static V1PodSpec Spec(DatabaseCluster cluster, string role, long? userId) => new()
    {
        ServiceAccountName = Names.ServiceAccount(cluster.Metadata.Name),
        AutomountServiceAccountToken = false,
        EnableServiceLinks = false,
        SecurityContext = PodSecurity(userId),
        ImagePullSecrets = PullSecrets(cluster),
        PriorityClassName = cluster.Spec.SchedulingOf(role)?.PriorityClassName,
        NodeSelector = cluster.Spec.SchedulingOf(role)?.NodeSelector,
        Tolerations = cluster.Spec.SchedulingOf(role)?.Tolerations,
    };

    /// <summary>What all our containers have in common.</summary>
    public static V1Container Container(DatabaseCluster cluster) => new()
    {
        ImagePullPolicy = cluster.Spec.Images.PullPolicy,
        TerminationMessagePolicy = "FallbackToLogsOnError",
        SecurityContext = ContainerSecurity(),
    };

    /// <summary>A container whose process answers on the port <c>http</c>.</summary>
    public static V1Container Server(DatabaseCluster cluster) => Container(cluster) with
    {
        StartupProbe = Probe("/healthz", "http", periodSeconds: 1, failures: 300),

        // A node that starves lets probes time out: the operator replaces a hung process, the kubelet only one that stays so.
        LivenessProbe = Probe("/healthz", "http", periodSeconds: 10, failures: 12, timeoutSeconds: 10),
    };

    /// <param name="userId">User and group of the process; null leaves them to the Kubernetes cluster, which must then choose some other than root.</param>
    public static V1PodSecurityContext PodSecurity(long? userId) => new()
    {
        RunAsNonRoot = true,
        RunAsUser = userId,
        RunAsGroup = userId,
        FsGroup = userId,
        FsGroupChangePolicy = "OnRootMismatch",
        SeccompProfile = new V1SeccompProfile { Type = "RuntimeDefault" },
    };

    public static V1SecurityContext ContainerSecurity() => new()
    {
        AllowPrivilegeEscalation = false,
        ReadOnlyRootFilesystem = true,
        RunAsNonRoot = true,
        Capabilities = new V1Capabilities { Drop = ["ALL"] },
        SeccompProfile = new V1SeccompProfile { Type = "RuntimeDefault" },
    };

    public static V1EnvVar Env(string name, string value) => new() { Name = name, Value = value };

    public static IEnumerable<V1EnvVar> Env(IEnumerable<KeyValuePair<string, string>> variables) => variables.Select(v => Env(v.Key, v.Value));

    /// <summary>A user's text as a variable's value. The kubelet would otherwise expand <c>$(NAME)</c> and <c>$$</c> in it.</summary>
    public static string Literal(string text) => text.Replace("$", "$$", StringComparison.Ordinal);

    /// <summary>The variables of <c>spec.settings</c> that a kind of process reads.</summary>
    public static IEnumerable<V1EnvVar> Tuning(DatabaseCluster cluster, string kind) => Env(TuningVariables.For(kind, cluster.Spec.Settings));

    /// <summary>The pod's own address; later variables refer to it as <c>$(POD_IP)</c>.</summary>
    public static V1EnvVar PodIp() => new()
    {
        Name = "POD_IP",
        ValueFrom = new V1EnvVarSource { FieldRef = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = "status.podIP" } },
    };

    public static V1Volume Scratch(string name, string? limit = null, string? medium = null) => new()
    {
        Name = name,
        EmptyDir = new V1EmptyDirVolumeSource { SizeLimit = limit is null ? null : new ResourceQuantity(limit), Medium = medium },
    };

    /// <summary>What PostgreSQL shows its clients.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="given">Secret with a certificate of the user's or of an issuer, which may be missing: the agent says so. Null: the cluster's own.</param>
    public static V1Volume ServerTlsFiles(DatabaseCluster cluster, string? given)
    {
        string secret = given ?? Names.TlsSecret(cluster.Metadata.Name, Names.GatewayGeneration(cluster));
        bool? optional = given is null ? null : true;
        (string, string)[] shown =
            [(given is null ? "server.crt" : TlsIdentity.CertificateFile, TlsIdentity.CertificateFile), (given is null ? "server.key" : TlsIdentity.KeyFile, TlsIdentity.KeyFile)];
        (string, string) authorities = (TlsIdentity.AuthoritiesFile, TlsIdentity.AuthoritiesFile);
        if (cluster.Spec.Tls.ClientCaSecretName is { } clients)
        {
            return new V1Volume
            {
                Name = "server-tls",
                Projected = new V1ProjectedVolumeSource { DefaultMode = 0x120, Sources = [Source(secret, optional, shown), Source(clients, true, authorities)] },
            };
        }

        var volume = SecretFiles("server-tls", secret, [authorities, .. shown]);
        volume.Secret.Optional = optional;
        return volume;

        static V1VolumeProjection Source(string name, bool? optional, params (string Key, string Path)[] files) => new() { Secret = new V1SecretProjection { Name = name, Optional = optional, Items = Items(files) } };
    }

    /// <summary>Passwords of declared roles, a file each. The Secret may come later, and keys with it.</summary>
    public static V1Volume RolePasswords(DatabaseCluster cluster) => new()
    {
        Name = "roles",
        Secret = new V1SecretVolumeSource { SecretName = cluster.RolesSecret(), DefaultMode = 0x120, Optional = true },
    };

    /// <summary>Where a pod finds its certificate, its key and the authorities.</summary>
    public const string TlsFolder = "/etc/redoubt/tls";

    /// <summary>What a role shows and trusts, under the names that the processes read.</summary>
    public static V1Volume TlsFiles(DatabaseCluster cluster, string role) => SecretFiles(
        "tls", Names.TlsSecret(cluster.Metadata.Name, role == Names.Gateway ? Names.GatewayGeneration(cluster) : Names.StorageGeneration(cluster)),
        (TlsIdentity.AuthoritiesFile, TlsIdentity.AuthoritiesFile), (role + ".crt", TlsIdentity.CertificateFile), (role + ".key", TlsIdentity.KeyFile));

    /// <summary>By what the storage of another cluster, of which this one is made, is asked; it may be gone when it is not needed any more.</summary>
    public static V1Volume SourceTlsFiles(string name, string source, int generation)
    {
        var volume = SecretFiles(
            name, Names.TlsSecret(source, generation),
            (TlsIdentity.AuthoritiesFile, TlsIdentity.AuthoritiesFile), ("compute.crt", TlsIdentity.CertificateFile), ("compute.key", TlsIdentity.KeyFile));
        volume.Secret.Optional = true;
        return volume;
    }

    public static V1Volume SecretFiles(string name, string secret, params string[] keys) => SecretFiles(name, secret, [.. keys.Select(k => (k, k))]);

    public static V1Volume SecretFiles(string name, string secret, params (string Key, string Path)[] files) => new()
    {
        Name = name,
        Secret = new V1SecretVolumeSource
        {
            SecretName = secret,
            DefaultMode = 0x120, // 0440: the group is the pod's fsGroup
            Items = Items(files),
        },
    };

    private static V1KeyToPath[] Items((string Key, string Path)[] files) => [.. files.Select(f => new V1KeyToPath { Key = f.Key, Path = f.Path })];

    public static V1VolumeMount Mount(string name, string path, bool readOnly = false) =>
        new() { Name = name, MountPath = path, ReadOnlyProperty = readOnly ? true : null };

    public static V1Probe Probe(string path, string port, int periodSeconds, int failures, int timeoutSeconds = 2) => new()
    {
        HttpGet = new V1HTTPGetAction { Path = path, Port = port, Scheme = "HTTP" },
        PeriodSeconds = periodSeconds,
        TimeoutSeconds = timeoutSeconds,
        FailureThreshold = failures,
    };

    public static V1ResourceRequirements? Resources(ContainerResources? resources) =>
        resources is null ? null : new V1ResourceRequirements { Requests = resources.Requests, Limits = resources.Limits };

    public static IList<V1LocalObjectReference>? PullSecrets(DatabaseCluster cluster) =>
        cluster.Spec.Images.PullSecrets is { Count: > 0 } names
            ? [.. names.Select(n => new V1LocalObjectReference { Name = n })]
            : null;

    /// <summary>The cluster's node affinity with further demands put into each of its terms (terms are alternatives).</summary>
    public static V1NodeAffinity? NodeAffinity(DatabaseCluster cluster, string role, params V1NodeSelectorRequirement[] demands) =>
        Narrowed(cluster.Spec.SchedulingOf(role)?.NodeAffinity, demands);

    /// <summary>The same for any node affinity, which stays unchanged.</summary>
    public static V1NodeAffinity? Narrowed(V1NodeAffinity? own, params V1NodeSelectorRequirement[] demands)
    {
        if (demands.Length == 0)
        {
            return own;
        }

        var terms = own?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms;
        return new V1NodeAffinity
        {
            PreferredDuringSchedulingIgnoredDuringExecution = own?.PreferredDuringSchedulingIgnoredDuringExecution,
            RequiredDuringSchedulingIgnoredDuringExecution = new V1NodeSelector
            {
                NodeSelectorTerms = terms is { Count: > 0 }
                    ? [.. terms.Select(t => new V1NodeSelectorTerm
                    {
                        MatchFields = t.MatchFields,
                        MatchExpressions = [.. t.MatchExpressions ?? [], .. demands],
                    })]
                    : [new V1NodeSelectorTerm { MatchExpressions = [.. demands] }],
            },
        };
    }

    /// <summary>What the spec says of other pods, beside the cluster's own demands; null: nothing is demanded.</summary>
    public static V1Affinity? Affinity(DatabaseCluster cluster, string role, V1NodeAffinity? nodes, V1PodAntiAffinity? apart = null)
    {
        var (near, far) = (cluster.Spec.SchedulingOf(role)?.PodAffinity, cluster.Spec.SchedulingOf(role)?.PodAntiAffinity);
        if (far is not null)
        {
            apart = new V1PodAntiAffinity
            {
                RequiredDuringSchedulingIgnoredDuringExecution =
                    Both(apart?.RequiredDuringSchedulingIgnoredDuringExecution, far.RequiredDuringSchedulingIgnoredDuringExecution),
                PreferredDuringSchedulingIgnoredDuringExecution =
                    Both(apart?.PreferredDuringSchedulingIgnoredDuringExecution, far.PreferredDuringSchedulingIgnoredDuringExecution),
            };
        }

        return nodes is null && near is null && apart is null ? null : new V1Affinity { NodeAffinity = nodes, PodAffinity = near, PodAntiAffinity = apart };
    }

    /// <summary>How pods are spread: as the spec says, and by each other topology key as the cluster does it by itself, which is where that can be.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="role">The kind of pods.</param>
    /// <param name="selector">Labels of the pods that are spread.</param>
    /// <param name="given">Topology key by which each pod has its place already; null: none. Counting there could only keep a copy from coming back while another domain is lost.</param>
    /// <param name="keys">Topology keys of the cluster's own spreading.</param>
    public static IList<V1TopologySpreadConstraint>? Spread(DatabaseCluster cluster, string role, IDictionary<string, string> selector, string? given, params string[] keys)
    {
        var wanted = (cluster.Spec.SchedulingOf(role)?.TopologySpreadConstraints ?? []).Where(c => c.TopologyKey != given || c.LabelSelector is not null).ToList();
        var pods = new V1LabelSelector { MatchLabels = selector };
        List<V1TopologySpreadConstraint> all =
        [
            .. wanted.Select(c => c with { LabelSelector = c.LabelSelector ?? pods }),
            .. keys.Distinct().Where(k => wanted.All(c => c.TopologyKey != k))
                .Select(k => new V1TopologySpreadConstraint { MaxSkew = 1, TopologyKey = k, WhenUnsatisfiable = "ScheduleAnyway", LabelSelector = pods }),
        ];
        return all.Count == 0 ? null : all;
    }

    private static List<T>? Both<T>(IList<T>? own, IList<T>? wanted) => own is null && wanted is null ? null : [.. own ?? [], .. wanted ?? []];

    /// <summary>Adds what the spec wants in such a pod; our own container stays the first. Of a variable that both set there is one, the spec's.</summary>
    private static void Add(PodTemplateSpec more, V1PodSpec pod)
    {
        var own = pod.Containers[0];
        own.Env = Both([.. (own.Env ?? []).Where(e => more.Env?.Any(m => m.Name == e.Name) != true)], more.Env);
        own.EnvFrom = more.EnvFrom;
        own.VolumeMounts = Both(own.VolumeMounts, more.VolumeMounts);
        pod.Volumes = Both(pod.Volumes, more.Volumes);
        pod.InitContainers = Both(pod.InitContainers, more.InitContainers?.Select(Restricted).ToList());
        pod.Containers = Both(pod.Containers, more.Containers?.Select(Restricted).ToList());
    }

    /// <summary>A container that says nothing of its rights gets those that any namespace admits.</summary>
    private static V1Container Restricted(V1Container container) => container.SecurityContext is not null ? container
        : container with { SecurityContext = new V1SecurityContext { AllowPrivilegeEscalation = false, Capabilities = new V1Capabilities { Drop = ["ALL"] } } };

    /// <summary>Puts on the pod what the spec wants on all and in such a one, and the hash of its own spec, so that a later look tells whether it is still what is wanted.</summary>
    public static V1Pod Hashed(DatabaseCluster cluster, V1Pod pod, PodTemplateSpec? more)
    {
        if (more is not null)
        {
            Add(more, pod.Spec);
        }

        PodMetadataPlan.Put(cluster, pod.Metadata);
        pod.Metadata.Annotations ??= new Dictionary<string, string>();

        // A cloud's webhook reads the ServiceAccount's annotations only when a pod is created.
        var identity = cluster.Spec.ServiceAccountAnnotations?.Select(a => $"\0{a.Key}={a.Value}").Order(StringComparer.Ordinal);
        pod.Metadata.Annotations[Names.SpecHashAnnotation] = Hash(KubernetesJson.Serialize(pod.Spec) + string.Concat(identity ?? Enumerable.Empty<string>()));
        return pod;
    }

    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..16];

    /// <summary>Shape variables that both processes get; see docs/reference/configuration.md.</summary>
    public static IEnumerable<V1EnvVar> SharedEnv(DatabaseCluster cluster, string volumeId)
    {
        var settings = new VolumeEnvironment
        {
            Volume = volumeId,
            Shape = VolumeShape.ForCopies(cluster.Spec.Storage.Copies) with { Groups = cluster.Spec.Storage.Groups },
            PgVersion = cluster.Spec.Postgres.Version,
            Endpoints = Endpoints(cluster),
            TlsDir = TlsFolder,
            LogFormat = "json",
        };
        return [PodIp(), .. Env(settings.ToVariables()), Env("DOTNET_EnableDiagnostics", "0")];
    }

    /// <summary>Where the storage processes of a cluster are, in the order of the copies.</summary>
    public static IReadOnlyList<string> Endpoints(DatabaseCluster cluster)
    {
        return
        [
            .. Enumerable.Range(0, cluster.Spec.Storage.Copies).Select(i =>
                $"https://{Names.StoragePod(cluster.Metadata.Name, i, Names.StorageGeneration(cluster))}.{Names.StorageService(cluster.Metadata.Name)}.{cluster.Metadata.NamespaceProperty}.svc:{Ports.StorageGrpc}"),
        ];
    }
}
