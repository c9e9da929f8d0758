using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Gateways;

/// <summary>Builds a gateway's pod, and the gateways' Services, disruption budget and network policy.</summary>
public static class GatewayBuilder
{
    /// <summary>Annotation with the hash of a gateway's volume, certificate, resources and settings. A change replaces it.</summary>
    public const string RequiredAnnotation = "redoubt.dev/required-hash";

    private const string BranchPort = "branches";
    private const string ServerTlsFolder = "/etc/redoubt/server-tls";

    /// <param name="cluster">A cluster with gateways.</param>
    /// <param name="userId">As <see cref="PodParts.PodSecurity"/> has it.</param>
    /// <param name="certificate">The name of the Secret with the server certificate, or null for the cluster's own.</param>
    public static V1Pod Pod(DatabaseCluster cluster, long? userId, string name, string volumeId, string image, string? certificate)
    {
        var spec = cluster.Spec;
        var resources = PodParts.Resources(spec.GatewayInForce()!.Resources);
        var metadata = Owners.Owned(cluster, name, Names.Gateway);
        metadata.Labels[Names.VolumeLabel] = volumeId;
        metadata.Labels[Names.ReachableLabel] = "yes";
        string tuning = string.Concat(TuningVariables.For(ProcessRoles.Gateway, spec.Settings));
        metadata.Annotations = new Dictionary<string, string>
        {
            [RequiredAnnotation] = PodParts.Hash($"{volumeId} {certificate} {KubernetesJson.Serialize(resources ?? new())}{tuning}"),
        };
        if (cluster.Metadata.Annotation(GatewayStatus.RestartAnnotation) is { } restart)
        {
            metadata.Annotations[GatewayStatus.RestartAnnotation] = restart;
        }

        var pod = new V1Pod
        {
            Metadata = metadata,
            Spec = PodParts.Spec(cluster, Names.Gateway, userId) with
            {
                RestartPolicy = "Always",
                TerminationGracePeriodSeconds = 60,
                Affinity = PodParts.Affinity(cluster, Names.Gateway, PodParts.NodeAffinity(cluster, Names.Gateway)),
                TopologySpreadConstraints =
                    PodParts.Spread(
                        cluster, Names.Gateway, Selector(cluster), given: null, spec.Storage.TopologyKey, "kubernetes.io/hostname"),
                Containers = [Container(cluster, volumeId, image, resources)],
                Volumes = [PodParts.TlsFiles(cluster, Names.Gateway), ServerTlsFiles(cluster, certificate)],
            },
        };
        PodParts.Hashed(cluster, pod, more: null);

        // These are added after the hash is taken, so that no running gateway is outdated for lacking them.
        pod.Spec.Containers[0].Env.Add(PodParts.Env(Variables.GatewayDomains, string.Join(',', Domains(cluster))));
        pod.Spec.Containers[0].Env.Add(PodParts.Env(Variables.BranchListen, $"[::]:{Ports.GatewayBranches}"));
        pod.Spec.Containers[0].Ports.Add(new() { Name = BranchPort, ContainerPort = Ports.GatewayBranches, Protocol = "TCP" });
        return pod;
    }

    /// <summary>The server name <c>BRANCH.DOMAIN</c> selects a branch. No name of the Service itself is below one of these.</summary>
    public static IEnumerable<string> Domains(DatabaseCluster cluster) =>
        [Names.ClientHost(cluster), Names.ClientHost(cluster) + ".cluster.local"];

    /// <summary>Leads clients to the gateways that are ready.</summary>
    public static V1Service Clients(DatabaseCluster cluster) =>
        Service(cluster, Names.GatewayService(cluster.Metadata.Name), Port("postgres", Ports.Postgres));

    /// <summary>
    /// Kubernetes has the field from 1.31 on, and 1.29 refuses a Service with it. No kubelet is newer than its API server.
    /// <c>PreferSameZone</c>, the later name of the value, needs 1.34.
    /// </summary>
    public static string? TrafficDistribution(GatewaySpec spec, IEnumerable<V1Node> nodes) =>
        spec.PreferSameZone != false && nodes.Any(HasTrafficDistribution) ? "PreferClose" : null;

    /// <summary>The Service for branches' host names. Its target port is named, so a gateway without that port gets no client.</summary>
    public static V1Service Branches(DatabaseCluster cluster) =>
        Service(cluster, Names.BranchService(cluster.Metadata.Name), Port(BranchPort, Ports.Postgres));

    /// <summary>The headless Service for agents and cancel requests. It includes unready gateways, which have sessions too.</summary>
    public static V1Service Links(DatabaseCluster cluster)
    {
        var service = Service(
            cluster, Names.GatewayLinkService(cluster.Metadata.Name), Port("link", Ports.GatewayLink), Port("postgres", Ports.Postgres));
        (service.Spec.ClusterIP, service.Spec.PublishNotReadyAddresses) = ("None", true);
        return service;
    }

    public static V1PodDisruptionBudget Disruptions(DatabaseCluster cluster, int minAvailable) => new()
    {
        Metadata = Owners.Owned(cluster, Names.GatewayService(cluster.Metadata.Name), Names.Gateway),
        Spec = new V1PodDisruptionBudgetSpec
        {
            MinAvailable = minAvailable,
            UnhealthyPodEvictionPolicy = "AlwaysAllow",
            Selector = new V1LabelSelector { MatchLabels = Selector(cluster) },
        },
    };

    /// <summary>Clients come from everywhere, and links only from the cluster's computes.</summary>
    public static V1NetworkPolicy Network(DatabaseCluster cluster, string operatorNamespace)
    {
        var computes = new V1LabelSelector { MatchLabels = Names.ComputeSelector(cluster.Metadata.Name) };
        var policy = PolicyBuilder.Network(
            cluster, Names.Gateway, Selector(cluster), Ports.GatewayHttp, operatorNamespace,
            new V1NetworkPolicyIngressRule { Ports = [PolicyBuilder.Port(Ports.Postgres)] });
        policy.Spec.Ingress.Add(PolicyBuilder.From(Ports.GatewayLink, new V1NetworkPolicyPeer { PodSelector = computes }));
        return policy;
    }

    private static bool HasTrafficDistribution(V1Node node) =>
        Version.TryParse(node.Status?.NodeInfo?.KubeletVersion?.TrimStart('v').Split('-', '+')[0], out var version)
        && version >= new Version(1, 31);

    private static V1Container Container(DatabaseCluster cluster, string volumeId, string image, V1ResourceRequirements? resources)
    {
        var settings = new GatewayEnvironment
        {
            Volume = volumeId,
            TlsDir = PodParts.TlsFolder,
            ServerTlsDir = ServerTlsFolder,

            // Listen on every address, because kubectl port-forward connects over loopback.
            Listen = $"[::]:{Ports.Postgres}",
            LinkListen = $"$(POD_IP):{Ports.GatewayLink}",
            HttpListen = $"$(POD_IP):{Ports.GatewayHttp}",
            Peers = $"{Names.LinkHost(cluster)}:{Ports.Postgres}",
            LogFormat = "json",
        };
        var ownName = new V1EnvVarSource { FieldRef = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = "metadata.name" } };
        return PodParts.Server(cluster) with
        {
            Name = Names.Gateway,
            Image = image,
            Command = ["/redoubt/Redoubt.Gateway"],
            Env =
            [
                PodParts.PodIp(), new V1EnvVar { Name = Variables.Name, ValueFrom = ownName }, .. PodParts.Env(settings.ToVariables()),
                PodParts.Env("DOTNET_EnableDiagnostics", "0"), .. PodParts.Tuning(cluster, ProcessRoles.Gateway),
            ],
            Ports =
            [
                new V1ContainerPort { Name = "postgres", ContainerPort = Ports.Postgres, Protocol = "TCP" },
                new V1ContainerPort { Name = "link", ContainerPort = Ports.GatewayLink, Protocol = "TCP" },
                new V1ContainerPort { Name = "http", ContainerPort = Ports.GatewayHttp, Protocol = "TCP" },
            ],
            Resources = resources,
            ReadinessProbe = PodParts.Probe("/readyz", "http", periodSeconds: 2, failures: 3, timeoutSeconds: 3),
            VolumeMounts =
            [
                PodParts.Mount("tls", PodParts.TlsFolder, readOnly: true), PodParts.Mount("server-tls", ServerTlsFolder, readOnly: true),
            ],
        };
    }

    /// <summary>The certificate that PostgreSQL shows. It is not optional: a gateway without it would offer no TLS.</summary>
    private static V1Volume ServerTlsFiles(DatabaseCluster cluster, string? given) => given is not null
        ? PodParts.SecretFiles("server-tls", given, TlsIdentity.CertificateFile, TlsIdentity.KeyFile)
        : PodParts.SecretFiles(
            "server-tls", Names.TlsSecret(cluster.Metadata.Name, Names.GatewayGeneration(cluster)),
            ("server.crt", TlsIdentity.CertificateFile), ("server.key", TlsIdentity.KeyFile));

    private static Dictionary<string, string> Selector(DatabaseCluster cluster) => Names.Selector(cluster.Metadata.Name, Names.Gateway);

    private static V1ServicePort Port(string name, int port) =>
        new() { Name = name, Port = port, TargetPort = name, Protocol = "TCP", AppProtocol = "tcp" };

    private static V1Service Service(DatabaseCluster cluster, string name, params V1ServicePort[] ports) => new()
    {
        Metadata = Owners.Owned(cluster, name, Names.Gateway),
        Spec = new V1ServiceSpec { Type = "ClusterIP", Selector = Selector(cluster), Ports = ports },
    };
}
