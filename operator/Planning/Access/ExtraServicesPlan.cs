using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Access;

/// <summary>
/// Plans the Services of <c>spec.services</c>. Each is applied together with the cluster's own Service that it mirrors, so it follows a
/// failover in the same plan.
/// </summary>
internal static class ExtraServicesPlan
{
    public const string Invalid = "ServiceInvalid";

    /// <summary>Reports the entries that get no Service, and deletes the Services that have no entry.</summary>
    public static void Plan(PlanDraft draft)
    {
        var wanted = new HashSet<string>();
        foreach (var entry in draft.Spec.Services ?? [])
        {
            if (FaultOf(draft, entry) is { } fault)
            {
                draft.Problems.Add(new Problem(Invalid, $"Service {entry.Name} of spec.services {fault}"));
            }
            else
            {
                wanted.Add(entry.Name);
            }
        }

        ExtraObjects.DeleteOthers(draft, ResourceType.Services, draft.Snapshot.Services, wanted);
    }

    /// <summary>The additional Services that lead to the same pods as one of the cluster's own.</summary>
    public static IEnumerable<V1Service> MirrorsOf(PlanDraft draft, V1Service own) => (draft.Spec.Services ?? [])
        .Where(entry => own.Name() == $"{draft.Name}-{entry.SelectorType}" && own.Spec.Selector is not null)
        .Where(entry => FaultOf(draft, entry) is null)
        .Select(entry => new V1Service
        {
            Metadata = ExtraObjects.Metadata(draft.Cluster, entry.Name, entry.Labels, entry.Annotations),
            Spec = own.Spec with
            {
                Type = entry.Type,
                Ports = [.. own.Spec.Ports.Select(port => port with { NodePort = entry.NodePort })],
                ExternalTrafficPolicy = entry.ExternalTrafficPolicy,
                LoadBalancerClass = entry.LoadBalancerClass,
                LoadBalancerSourceRanges = entry.LoadBalancerSourceRanges,
            },
        });

    private static string? FaultOf(PlanDraft draft, ServiceSpec entry) => entry switch
    {
        _ when IsReserved(draft, entry.Name) => "has the name of one of the cluster's own Services: choose another name",
        { SelectorType: Names.Gateway } when draft.Spec.GatewayInForce() is null or { Shared: true } =>
            "leads to the cluster's own gateways, and it has none: write spec.gateway without shared, or selectorType rw",
        _ => null,
    };

    private static bool IsReserved(PlanDraft draft, string name)
    {
        Func<string, string>[] own =
        [
            Names.ReadWriteService, Names.ReadOnlyService, Names.ReadService, Names.StorageService, Names.GatewayService,
            Names.GatewayLinkService, Names.BranchService,
        ];
        return own.Any(nameOf => nameOf(draft.Name) == name)
            || name.StartsWith(Names.PointInTimeReplica(draft.Name, ""), StringComparison.Ordinal);
    }
}
