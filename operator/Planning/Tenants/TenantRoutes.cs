using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Api;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>Lets a cluster's processes and Prometheus find its pooled copies under the names that storage pods would have.</summary>
internal static class TenantRoutes
{
    public static void Plan(PlanDraft draft)
    {
        string name = PoolNames.Routes(draft.Name);
        var claims = draft.Snapshot.Claims.OfType<PooledClaim>().Select(claim => claim.Stored!).ToList();
        if (claims.Count == 0)
        {
            ResourceType[] left = [ResourceType.PodMonitors, ResourceType.EndpointSlices, ResourceType.NetworkPolicies];
            draft.Steps.AddRange(left.Where(_ => draft.Snapshot.HadPool || draft.OldStatus.StoragePool is not null)
                .Select(type => new PlanStep.Delete(type, draft.Key(name), null, null, "no copy is in a pool")));
            return;
        }

        draft.Apply(Network(draft, name, claims));
        if (claims.FindAll(claim => claim.Status?.ServiceAddress is not null) is [_, ..] placed)
        {
            draft.Apply(Hosts(draft, name, placed));
        }
        else
        {
            // An EndpointSlice restored from a backup may lead to the copies of another cluster, so it must not stay.
            draft.Steps.Add(new PlanStep.Delete(ResourceType.EndpointSlices, draft.Key(name), null, null, "no node serves a copy"));
        }

        if (draft.Spec.Monitoring.PodMonitor)
        {
            draft.Apply(Monitor(draft, name, claims), optional: true);
        }
        else
        {
            UpkeepPlan.Remove(draft, ResourceType.PodMonitors, name);
        }
    }

    /// <summary>Adds host names to the cluster's headless Service.</summary>
    public static V1EndpointSlice Slice(DatabaseCluster cluster, string name, string addressType, List<V1Endpoint> endpoints)
    {
        var metadata = Owners.Owned(cluster, name, Names.Storage);
        metadata.Labels["kubernetes.io/service-name"] = Names.StorageService(cluster.Name());
        metadata.Labels["endpointslice.kubernetes.io/managed-by"] = Names.ManagedBy;
        return new V1EndpointSlice
        {
            Metadata = metadata,
            AddressType = addressType,
            Ports = [new() { Name = "grpc", Port = Ports.StorageGrpc, Protocol = "TCP" }],
            Endpoints = endpoints,
        };
    }

    /// <summary>The addresses are those of the nodes' Services, which outlast their pods. So a restart needs no operator.</summary>
    private static V1EndpointSlice Hosts(PlanDraft draft, string name, List<PoolClaim> claims)
    {
        var holders = draft.KeptVolumes.Append(draft).SelectMany(volume => volume.Disks).Select(copy => copy.Holder).ToHashSet();
        return Slice(draft.Cluster, name, claims[0].Status!.ServiceAddress!.Contains(':', StringComparison.Ordinal) ? "IPv6" : "IPv4",
        [
            .. claims.Where(claim => holders.Contains(claim.Name()) || claim.Metadata.Label(Names.ReservedLabel) is not null)
                .Select(claim => new V1Endpoint
                {
                    Hostname = CopyDisks.FirstName(claim.Name()),
                    Addresses = [claim.Status!.ServiceAddress],
                    Conditions = new() { Ready = true },
                }),
        ]);
    }

    /// <summary>Admits the pool's nodes to the cluster's remaining storage pods, and to those of the cluster that it copies.</summary>
    private static V1NetworkPolicy Network(PlanDraft draft, string name, List<PoolClaim> claims)
    {
        var pods = PoolNames.In(Names.ClusterLabel, [draft.Name, draft.OldStatus.Restore?.Cluster ?? draft.Name]);
        pods.MatchLabels = new Dictionary<string, string> { [Names.ComponentLabel] = Names.Storage };
        var nodes = claims.Select(claim => claim.Pool()).Distinct().Select(pool => PoolNames.Peer(pool, PoolNames.Role));
        var metadata = Owners.Owned(draft.Cluster, name, Names.Storage);
        return PolicyBuilder.Ingress(metadata, pods, PolicyBuilder.From(Ports.StorageGrpc, [.. nodes]));
    }

    private static PodMonitor Monitor(PlanDraft draft, string name, List<PoolClaim> claims)
    {
        var monitor = PolicyBuilder.PodMonitor(draft.Cluster);
        var usual = monitor.Spec.PodMetricsEndpoints[0];
        monitor.Metadata.Name = name;
        monitor.Spec = new PodMonitorSpec
        {
            Selector = PoolNames.In(PoolNames.Label, claims.Select(claim => claim.Pool().Name)),
            NamespaceSelector = new() { ["matchNames"] = [.. claims.Select(claim => claim.Pool().Namespace).Distinct()] },
            PodMetricsEndpoints = [.. claims.Where(claim => claim.Spec is { Node: not null, Run: not null }).Select(EndpointOf)],
        };
        if (draft.Sharing.Pool is { } pool)
        {
            monitor.Spec.PodMetricsEndpoints.Add(
                Endpoint($"{ObjectKey.Of(draft.Cluster)}", $"{pool.Namespace};{PoolNames.Gateways(pool.Name)}-[0-9]+"));
        }

        return monitor;

        PodMetricsEndpoint EndpointOf(PoolClaim claim) =>
            Endpoint(claim.Volume(), $"{claim.Pool().Namespace};{claim.Spec.Node}", Set("pod", claim.Name()));

        PodMetricsEndpoint Endpoint(string tenant, string pods, params Dictionary<string, object>[] more) => new()
        {
            Port = usual.Port,
            Path = $"/tenants/{tenant}/metrics",
            Relabelings =
            [
                new Dictionary<string, object> { ["action"] = "keep", ["sourceLabels"] = (string[])["namespace", "pod"], ["regex"] = pods },
                Set("namespace", draft.Cluster.Namespace()), .. more, .. usual.Relabelings,
            ],
        };

        static Dictionary<string, object> Set(string label, string value) => new() { ["targetLabel"] = label, ["replacement"] = value };
    }
}
