using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Gateways;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Builds a pool's shared gateways: the objects of a cluster's gateways, with the pool's names and identity.</summary>
internal sealed class SharedGatewayBuilder
{
    private readonly PoolDraft _draft;
    private readonly DatabaseCluster _cluster;

    public SharedGatewayBuilder(PoolDraft draft)
    {
        (_draft, _cluster) = (draft, NodeBuilder.AsCluster(draft.Pool));
        _cluster.Spec.Gateway = new() { Resources = draft.Pool.Spec.Gateway.Resources };
        _cluster.Metadata.Annotations = draft.Pool.Annotations();
    }

    private string Pool => _draft.Pool.Name();

    public V1Service[] Services() =>
    [
        Service(GatewayBuilder.Clients(_cluster), PoolNames.Gateways(Pool)),
        Service(GatewayBuilder.Branches(_cluster), PoolNames.BranchGateways(Pool)),
        Service(GatewayBuilder.Links(_cluster), PoolNames.GatewayLinks(Pool)),
    ];

    /// <param name="poolId">The pool's id, for which the gateway's certificate is issued.</param>
    /// <param name="owner">The Service that owns the pod, because kubectl drain refuses a pod without a controller.</param>
    public V1Pod Pod(int number, string poolId, V1Service owner)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{PoolNames.Gateways(Pool)}-{number}");
        var pod = GatewayBuilder.Pod(_cluster, _draft.View.Options.RunAsUser, name, poolId, _draft.Builder.Image, certificate: null);
        pod.Metadata.Labels = _draft.Builder.Metadata(name, role: Names.Gateway).Labels;
        pod.Metadata.Labels[Names.ReachableLabel] = "yes";
        pod.Metadata.OwnerReferences = [Owners.Reference(owner) with { BlockOwnerDeletion = null }];
        pod.Spec.TopologySpreadConstraints.ToList().ForEach(spread => spread.LabelSelector = PoolNames.Selector(Pool, Names.Gateway));
        pod.Spec.Volumes =
        [
            .. pod.Spec.Volumes.Select(volume => PodParts.SecretFiles(
                volume.Name, PoolNames.TlsSecret(Pool), (TlsIdentity.AuthoritiesFile, TlsIdentity.AuthoritiesFile),
                (PoolSecrets.GatewayCertificate, TlsIdentity.CertificateFile), (PoolSecrets.GatewayKey, TlsIdentity.KeyFile))),
            PodParts.Scratch("run", medium: "Memory"),
        ];
        var container = pod.Spec.Containers[0];
        container.VolumeMounts.Add(PodParts.Mount("run", NodeBuilder.RunFolder));
        container.Env =
        [
            .. container.Env.Where(each => each.Name is not (Variables.Volume or Variables.GatewayDomains or Variables.GatewayPeers)),
            PodParts.Env(Variables.StoragePool, poolId), PodParts.Env(Variables.StoragePoolRunDir, $"{NodeBuilder.RunFolder}/tenants"),
            PodParts.Env(Variables.GatewayPeers, $"{PoolNames.GatewayLinks(Pool)}.{_cluster.Namespace()}.svc:{Ports.Postgres}"),
        ];
        return PodParts.Hashed(_cluster, pod, more: null);
    }

    private V1Service Service(V1Service service, string name)
    {
        service.Metadata = _draft.Builder.Metadata(name, role: Names.Gateway);
        service.Spec.Selector = PoolNames.Selector(Pool, Names.Gateway).MatchLabels;
        if (service.Spec.PublishNotReadyAddresses != true)
        {
            service.Spec.Selector[Names.ReachableLabel] = "yes";
            service.Spec.TrafficDistribution = GatewayBuilder.TrafficDistribution(_cluster.Spec.Gateway!, _draft.View.Machines);
        }

        return service;
    }
}
