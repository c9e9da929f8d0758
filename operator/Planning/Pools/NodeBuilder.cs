using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Operator.Api;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Builds the objects of a pool. None has the pool as its owner, so no cascading deletion bypasses its finalizer.</summary>
/// <param name="heldImage">The image that new pods get while a rollout waits; null: the wanted one.</param>
internal sealed class NodeBuilder(StoragePool pool, OperatorOptions options, string? heldImage = null)
{
    /// <summary>The annotation with a pod's image as the operator set it, before any webhook rewrote it.</summary>
    public const string ImageAnnotation = "redoubt.dev/image";

    public const string RunFolder = "/run/redoubt";

    private const string KeyFolder = "/etc/redoubt/pool", SizeAnnotation = "redoubt.dev/spec-size";

    public string Image => heldImage ?? pool.Spec.Image ?? options.StorageImage;

    private string Shared => PoolNames.Shared(pool.Name());

    private V1LabelSelector Pods => PoolNames.Selector(pool.Name(), PoolNames.Role);

    /// <summary>A stand-in cluster with the pool's scheduling settings, so that the clusters' pod builders can be reused.</summary>
    public static DatabaseCluster AsCluster(StoragePool pool) => new()
    {
        Metadata = new() { Name = PoolNames.Shared(pool.Name()), NamespaceProperty = pool.Namespace() },
        Spec = new()
        {
            Storage = new() { TopologyKey = pool.Spec.TopologyKey, Zones = pool.Spec.Zones },
            Images = new() { PullSecrets = pool.Spec.PullSecrets },
            Scheduling = new()
            {
                NodeSelector = pool.Spec.NodeSelector,
                Tolerations = pool.Spec.Tolerations,
                PriorityClassName = pool.Spec.PriorityClassName,
            },
        },
    };

    /// <summary>The <c>spec.size</c> last applied to a disk, in bytes, or 0. The disk is larger if somebody else has grown it.</summary>
    public static decimal AskedSize(V1PersistentVolumeClaim disk) =>
        decimal.TryParse(disk.Metadata.Annotation(SizeAnnotation), CultureInfo.InvariantCulture, out decimal bytes) ? bytes : 0;

    public V1ObjectMeta Metadata(string name, string zone = "", string role = PoolNames.Role)
    {
        var labels = Names.Labels(pool.Name(), role);
        labels.Remove(Names.ClusterLabel);
        labels[PoolNames.Label] = pool.Name();
        if (zone.Length > 0)
        {
            labels[Names.ZoneLabel] = zone;
        }

        return new() { Name = name, NamespaceProperty = pool.Namespace(), Labels = labels, Annotations = Owners.NotPruned.ToDictionary() };
    }

    public V1ServiceAccount Account() => new() { Metadata = Metadata(Shared), AutomountServiceAccountToken = false };

    /// <summary>Gives a node an address that outlasts its pod.</summary>
    public V1Service Service(PoolNode node) => new()
    {
        Metadata = Metadata(node.Name, node.Zone),
        Spec = new()
        {
            PublishNotReadyAddresses = true,
            Selector = new Dictionary<string, string> { [PoolNames.Label] = pool.Name(), [Names.PodLabel] = node.Name },
            Ports = [new() { Name = "grpc", Port = Ports.StorageGrpc, TargetPort = "grpc", Protocol = "TCP", AppProtocol = "tcp" }],
        },
    };

    public V1PersistentVolumeClaim Disk(PoolNode node)
    {
        var metadata = Metadata(node.Name, node.Zone);
        decimal wanted = Math.Ceiling(VolumeSizes.Of(pool.Spec.Size));
        var size = new ResourceQuantity(VolumeSizes.Text(Math.Max(wanted, node.Disk?.Requested() ?? 0)));
        metadata.Finalizers = [PoolNames.Finalizer];
        metadata.Annotations[SizeAnnotation] = wanted.ToString(CultureInfo.InvariantCulture);
        if ((node.Pod?.Spec.NodeName ?? node.Disk?.Metadata.Annotation(Names.NodeAnnotation)) is { } machine)
        {
            metadata.Annotations[Names.NodeAnnotation] = machine;
        }

        return new()
        {
            Metadata = metadata,
            Spec = new()
            {
                AccessModes = ["ReadWriteOnce"],
                StorageClassName = node.Disk?.Spec.StorageClassName ?? pool.Spec.StorageClassName,
                Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["storage"] = size } },
            },
        };
    }

    public V1Pod Pod(PoolNode node, string poolId)
    {
        var cluster = AsCluster(pool);
        var metadata = Metadata(node.Name, node.Zone);
        metadata.Labels[Names.PodLabel] = node.Name;
        metadata.Annotations[ImageAnnotation] = Image;

        // kubectl drain refuses a pod without a controller. The claim cannot be it: no pod starts on one that is being deleted.
        metadata.OwnerReferences = [Owners.Reference(node.Service ?? Service(node)) with { BlockOwnerDeletion = null }];
        var apart = new V1PodAffinityTerm { TopologyKey = "kubernetes.io/hostname", LabelSelector = Pods };
        V1NodeSelectorRequirement[] zone =
            node.Zone.Length == 0 ? [] : [new() { Key = pool.Spec.TopologyKey, OperatorProperty = "In", Values = [node.Zone] }];
        var spec = PodParts.Spec(cluster, Names.Storage, options.RunAsUser) with
        {
            RestartPolicy = "Always",
            TerminationGracePeriodSeconds = 60,
            Affinity = PodParts.Affinity(
                cluster, Names.Storage, PodParts.NodeAffinity(cluster, Names.Storage, zone),
                new() { PreferredDuringSchedulingIgnoredDuringExecution = [new() { Weight = 100, PodAffinityTerm = apart }] }),
            Containers = [Container(cluster, node, poolId)],
            Volumes =
            [
                new() { Name = "data", PersistentVolumeClaim = new() { ClaimName = node.Name } },
                PodParts.SecretFiles(
                    "tls", PoolNames.TlsSecret(pool.Name()), TlsIdentity.AuthoritiesFile, TlsIdentity.CertificateFile, TlsIdentity.KeyFile),
                PodParts.SecretFiles("key", Shared, PoolSecrets.Key), PodParts.Scratch("tmp", "256Mi"),
                PodParts.Scratch("run", "256Mi", medium: "Memory"),
            ],
        };
        return PodParts.Hashed(cluster, new V1Pod { Metadata = metadata, Spec = spec }, more: null);
    }

    public V1PodDisruptionBudget Budget(int minAvailable) => Budget(Shared, PoolNames.Role, minAvailable);

    public V1PodDisruptionBudget Budget(string name, string role, int minAvailable) => new()
    {
        Metadata = Metadata(name, role: role),
        Spec = new()
        {
            MinAvailable = minAvailable,
            UnhealthyPodEvictionPolicy = "AlwaysAllow",
            Selector = PoolNames.Selector(pool.Name(), role),
        },
    };

    /// <summary>Nodes of any pool are admitted, because a cluster may move between pools. Certificates decide what they may do.</summary>
    public V1NetworkPolicy Network(IEnumerable<string> namespaces) => Network(
        Shared, PoolNames.Role, namespaces, (Ports.StorageGrpc, Ports.StorageHttp),
        PolicyBuilder.From(
            Ports.StorageGrpc,
            new V1NetworkPolicyPeer { NamespaceSelector = new(), PodSelector = PoolNames.In(Names.RoleLabel, [PoolNames.Role]) }));

    /// <summary>Admits the operator to both ports, and the clusters' pods to the one with TLS.</summary>
    public V1NetworkPolicy Network(
        string name, string role, IEnumerable<string> namespaces, (int Tls, int Http) ports, V1NetworkPolicyIngressRule more)
    {
        var (manager, users) = (PolicyBuilder.Operator(options.Namespace), PoolNames.Namespaces(namespaces));
        V1NetworkPolicyPeer[] prometheus = pool.Spec.Monitoring.PodMonitor ? [new() { NamespaceSelector = new() }] : [];
        V1NetworkPolicyPeer[] callers =
            [manager, new() { NamespaceSelector = users, PodSelector = PoolNames.In(Names.ManagedByLabel, [Names.ManagedBy]) }];
        return PolicyBuilder.Ingress(
            Metadata(name, role: role), PoolNames.Selector(pool.Name(), role),
            PolicyBuilder.From(ports.Tls, callers), PolicyBuilder.From(ports.Http, [manager, .. prometheus]), more);
    }

    public PodMonitor Monitor()
    {
        var metadata = Metadata(Shared);
        metadata.Labels = metadata.Labels.UnionBy(pool.Spec.Monitoring.Labels?.AsEnumerable() ?? [], label => label.Key).ToDictionary();
        var name = new Dictionary<string, object> { ["targetLabel"] = "redoubt_pool", ["replacement"] = pool.Name() };
        return new()
        {
            Metadata = metadata,
            Spec = new() { Selector = Pods, PodMetricsEndpoints = [new() { Port = "http", Relabelings = [name] }] },
        };
    }

    private V1Container Container(DatabaseCluster cluster, PoolNode node, string poolId) => StoragePodBuilder.Container(cluster, Image) with
    {
        Env =
        [
            PodParts.PodIp(),
            .. PodParts.Env(new Dictionary<string, string>
            {
                [Variables.StoragePool] = poolId,
                [Variables.StoragePoolKeyFile] = $"{KeyFolder}/{PoolSecrets.Key}",
                [Variables.StoragePoolRunDir] = $"{RunFolder}/tenants",
                [Variables.Name] = node.Name,
                [Variables.Zone] = node.Zone.Length == 0 ? "none" : node.Zone,
                [Variables.DataDir] = "/var/lib/redoubt/data",
                [Variables.Listen] = $"$(POD_IP):{Ports.StorageGrpc}",
                [Variables.HttpListen] = $"$(POD_IP):{Ports.StorageHttp}",
                [Variables.TlsDir] = PodParts.TlsFolder,
                [Variables.LogFormat] = "json",
                ["DOTNET_EnableDiagnostics"] = "0",
            }),
        ],
        Resources = PodParts.Resources(pool.Spec.Resources),
        VolumeMounts =
        [
            PodParts.Mount("data", "/var/lib/redoubt"), PodParts.Mount("tls", PodParts.TlsFolder, readOnly: true),
            PodParts.Mount("key", KeyFolder, readOnly: true), PodParts.Mount("tmp", "/tmp"), PodParts.Mount("run", RunFolder),
        ],
    };
}
