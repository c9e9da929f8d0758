using System.Globalization;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Streams;

/// <summary>
/// Builds the pod of a change stream, and its reader's ConfigMap. The reader is a replica's container that takes orders on a socket.
/// Neither container keeps state, so the kubelet may restart them in place.
/// </summary>
internal sealed class StreamBuilder
{
    private const string SocketVolume = "stream-socket", SocketFolder = "/run/reader", Socket = SocketFolder + "/reader.sock";
    private const string TempVolume = "stream-tmp", TempFolder = "/tmp";
    private const string PrimaryVolume = "stream-primary", PrimaryFolder = "/etc/redoubt/primary", PasswordFile = "password";
    private const string KafkaVolume = "stream-kafka", KafkaFolder = "/etc/redoubt/kafka";
    private const string EventsVolume = "stream-events", EventsFolder = "/var/lib/redoubt/events";
    private const string ReaderPort = "reader-http";

    /// <summary>The volumes of a replica's pod that the reader does not need: it has no clients, and its role never changes.</summary>
    private static readonly string[] UnusedVolumes = ["server-tls", "superuser", "app", "roles", ComputePodBuilder.PodVolume];

    private static readonly string[] UnusedVariables =
    [
        Variables.RoleFile, Variables.ServerTlsDir, Variables.SuperuserPasswordFile, Variables.AppDatabase, Variables.AppUser,
        Variables.AppPasswordFile, Variables.RolePasswordsDir,
    ];

    private readonly StreamView _view;
    private readonly ChangeStream _stream;

    /// <summary>A copy of the cluster, adjusted so that the compute builders produce the reader.</summary>
    private readonly DatabaseCluster _cluster;

    /// <param name="view">A stream whose cluster exists.</param>
    public StreamBuilder(StreamView view)
    {
        _view = view;
        _stream = view.Stream;
        _cluster = HistoryPodBuilder.WithoutClients(view.Cluster!);
        _cluster.Spec.Compute.Resources = _stream.Spec.Reader.Resources ?? UsualResources();
        _cluster.Spec.Compute.CacheSize = _stream.Spec.Reader.CacheSize ?? _cluster.Spec.Compute.CacheSize;
    }

    private bool Drops => _stream.Metadata.DeletionTimestamp is not null;

    /// <summary>The process's definition. To drop its slot it needs no destination, whose Secrets or claim may be gone.</summary>
    public StreamDefinition Definition() => new()
    {
        Name = _stream.Name(),
        Id = StreamIdentity.Id(_stream),
        Database = _stream.Spec.Database ?? _cluster.Spec.Database.Name,
        Tables = Drops ? [] : [.. _stream.Spec.Tables ?? []],
        PublishViaPartitionRoot = !Drops && _stream.Spec.PublishViaPartitionRoot == true,
        SnapshotRequests = Drops || _stream.Spec.SnapshotRequests is not { Count: > 0 } requests ? null
            : new SortedDictionary<string, string>(requests, StringComparer.Ordinal),
        TopicPrefix = _stream.TopicPrefix(),
        IncludeSchema = _stream.Spec.IncludeSchema,
        DecimalHandling = Drops ? null : DecimalHandlings.Stored(_stream.Spec.DecimalHandling),
        SkipTruncates = !Drops && _stream.Spec.SkipTruncates == true,
        Folder = Drops ? TempFolder : _stream.Spec.Folder is null ? null : $"{EventsFolder}/{StreamNames.FolderPath(_stream)}",
        Kafka = Drops || _stream.Spec.Kafka is not { } kafka ? null : new KafkaTarget
        {
            Brokers = [.. kafka.Brokers],
            Tls = kafka.Tls is not null,
            SaslMechanism = kafka.Sasl?.Mechanism,
            SaslUser = kafka.Sasl?.Username,
            Partitions = kafka.Partitions,
            ReplicationFactor = kafka.ReplicationFactor,
            MaxEventBytes = kafka.MaxEventBytes,
        },
    };

    /// <summary>The reader's ConfigMap: the cluster's configuration files, with the reader's own cache size.</summary>
    public V1ConfigMap Config() => new()
    {
        Metadata = Metadata(StreamNames.Config(_stream.Name())),
        Data = PostgresConfigBuilder.Build(_cluster, isLogical: true).Data
            .Where(file => file.Key != PostgresConfigBuilder.GatewayKey).ToDictionary(),
    };

    /// <summary>The pod that publishes, or, for a stream that is being deleted, the one that drops its slot.</summary>
    /// <param name="attempt">How many pods before it have ended soon after their start.</param>
    public V1Pod Pod(long generation, int attempt = 0)
    {
        var status = _view.Cluster!.Status!;

        // The reader gets a new image only after that image has worked for the primary.
        var images = ComputeImages.LastGood(status) ?? ComputeImages.Wanted(_cluster.Spec, _view.Options);
        var pod = ComputePodBuilder.Build(_cluster, _view.Options.RunAsUser, generation, status.VolumeId!, images, isReplica: true);
        var spec = pod.Spec;
        pod.Metadata = Metadata(StreamNames.Pod(_stream.Name(), generation));
        pod.Metadata.Labels[Names.VolumeLabel] = status.VolumeId;
        (spec.RestartPolicy, spec.TerminationGracePeriodSeconds) = ("Always", 30);

        // Rules about other pods are meant for the cluster's own, and could leave this one without a node.
        spec.TopologySpreadConstraints = null;
        spec.Affinity = spec.Affinity?.NodeAffinity is { } nodes ? new V1Affinity { NodeAffinity = nodes } : null;

        var config = Config();
        spec.Volumes.First(v => v.ConfigMap is not null).ConfigMap.Name = config.Name();
        var own = OwnVolumes().ToList();
        spec.Volumes = [.. spec.Volumes.Where(v => !UnusedVolumes.Contains(v.Name)), .. own.Select(v => v.Volume)];
        spec.Containers = [AsReader(spec.Containers[0]), Publisher(own.Select(v => v.Mount))];
        PodParts.Hashed(_cluster, pod, more: null);

        // The hash covers the parameters too, because a hot standby stalls if its limits are lower than its primary's.
        var annotations = pod.Metadata.Annotations;
        annotations[Names.SpecHashAnnotation] = PodParts.Hash(
            annotations[Names.SpecHashAnnotation] + config.Data[PostgresConfigBuilder.ParametersKey]
            + KubernetesJson.Serialize(_cluster.Spec.PodMetadata ?? new()));
        annotations[Names.AttemptAnnotation] = attempt.ToString(CultureInfo.InvariantCulture);
        annotations["kubectl.kubernetes.io/default-container"] = Names.Stream;

        // The generation is added after the hash is taken, because the hash must be the same for every generation.
        spec.Containers[1].Env.Add(PodParts.Env(Variables.StreamGeneration, generation.ToString(CultureInfo.InvariantCulture)));
        UnhashedParts.AddTo(pod, _cluster, _view.Options, _view.Refusals);
        return pod;
    }

    /// <summary>The default resources of each container. A reader's memory does not depend on the cluster's parameters.</summary>
    private static ContainerResources UsualResources() =>
        new() { Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("100m"), ["memory"] = new("256Mi") } };

    /// <summary>Turns a replica's container into the reader. Its port is renamed, so that no PodMonitor scrapes it as a replica.</summary>
    private static V1Container AsReader(V1Container replica)
    {
        foreach (var probe in (V1Probe[])[replica.StartupProbe, replica.LivenessProbe])
        {
            probe.HttpGet.Port = ReaderPort;
        }

        return replica with
        {
            Name = StreamNames.Reader,
            Ports = [new V1ContainerPort { Name = ReaderPort, ContainerPort = Ports.ComputeHttp, Protocol = "TCP" }],
            ReadinessProbe = null,
            VolumeMounts =
                [.. replica.VolumeMounts.Where(m => !UnusedVolumes.Contains(m.Name)), PodParts.Mount(SocketVolume, SocketFolder)],
            Env =
            [
                .. replica.Env.Where(e => !UnusedVariables.Contains(e.Name)),
                PodParts.Env(Variables.Role, Names.Replica), PodParts.Env(Variables.ReaderSocket, Socket),
            ],
        };
    }

    private V1Container Publisher(IEnumerable<V1VolumeMount> mounts)
    {
        var settings = new StreamEnvironment
        {
            Definition = Definition(),
            Primary = $"{Names.ReadWriteService(_cluster.Name())}.{_cluster.Namespace()}.svc:{Ports.Postgres}",
            Gateway = _cluster.Spec.GatewayInForce() is null ? null : $"{Names.ClientHost(_cluster)}:{Ports.Postgres}",
            SuperuserPasswordFile = $"{PrimaryFolder}/{PasswordFile}",
            ServerTlsDir = PrimaryFolder,
            ReaderSocket = Socket,
            KafkaSecretsDir = !Drops && KafkaSecret.Of(_stream.Spec).Count > 0 ? KafkaFolder : null,
            HttpListen = $"$(POD_IP):{Ports.StreamHttp}",
            LogFormat = "json",
            Drop = Drops ? true : null,
        };

        // Dollar signs in the definition are doubled, or the kubelet would expand $(NAME) and $$ in a table's name.
        var variables = settings.ToVariables().Select(v => PodParts.Env(
            v.Key, v.Key == Variables.StreamDefinition ? v.Value.Replace("$", "$$", StringComparison.Ordinal) : v.Value));
        return PodParts.Server(_cluster) with
        {
            Name = Names.Stream,
            Image = DependentPods.StorageImage(_view.Cluster!, _view.Options),
            Command = ["/redoubt/stream/Redoubt.Stream"],
            Env =
            [
                PodParts.PodIp(), .. variables, PodParts.Env("DOTNET_EnableDiagnostics", "0"),
                .. PodParts.Tuning(_cluster, TuningVariables.Stream),
            ],
            Ports = [new V1ContainerPort { Name = "http", ContainerPort = Ports.StreamHttp, Protocol = "TCP" }],
            Resources = PodParts.Resources(_stream.Spec.Resources ?? UsualResources()),
            VolumeMounts = [.. mounts],
        };
    }

    /// <summary>The Secret has no CA when the primary shows a certificate that the user has brought.</summary>
    private bool KnowsServerAuthority() =>
        _view.ClusterSecrets.FirstOrDefault(s => s.Name() == _cluster.SuperuserSecret()) is { } secret
            ? BranchDraft.Text(secret, TlsIdentity.AuthoritiesFile) is not null
            : _cluster.Spec.Tls is { SecretName: null, IssuerRef: null };

    /// <summary>The volumes of the container that publishes.</summary>
    private IEnumerable<(V1Volume Volume, V1VolumeMount Mount)> OwnVolumes()
    {
        string[] primaryFiles = KnowsServerAuthority() ? [PasswordFile, TlsIdentity.AuthoritiesFile] : [PasswordFile];
        yield return (PodParts.Scratch(SocketVolume), PodParts.Mount(SocketVolume, SocketFolder));
        yield return (PodParts.Scratch(TempVolume, "1Gi"), PodParts.Mount(TempVolume, TempFolder));
        yield return (
            PodParts.SecretFiles(PrimaryVolume, _cluster.SuperuserSecret(), primaryFiles),
            PodParts.Mount(PrimaryVolume, PrimaryFolder, readOnly: true));
        if (!Drops && KafkaSecret.Of(_stream.Spec) is [_, ..] secrets)
        {
            var sources = secrets.Select(secret => new V1VolumeProjection
            {
                Secret = new()
                {
                    Name = secret.Name,
                    Items = [.. secret.Files.Select(file => new V1KeyToPath { Key = file.Key, Path = file.Name })],
                },
            });
            yield return (
                new V1Volume { Name = KafkaVolume, Projected = new() { DefaultMode = 0x120, Sources = [.. sources] } }, // 0440
                PodParts.Mount(KafkaVolume, KafkaFolder, readOnly: true));
        }

        if (!Drops && _stream.Spec.Folder is { } folder)
        {
            yield return (
                new V1Volume { Name = EventsVolume, PersistentVolumeClaim = new() { ClaimName = folder.ClaimName } },
                PodParts.Mount(EventsVolume, EventsFolder));
        }
    }

    private V1ObjectMeta Metadata(string name) => Owners.OfDependent(_stream, _stream.Spec.Cluster, name, Names.Stream);
}
