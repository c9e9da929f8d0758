using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Disruptions;

/// <summary>The annotations that tell node autoscalers whether they may evict a pod to free its node.</summary>
internal static class AutoscalerHints
{
    private const string SafeToEvict = "cluster-autoscaler.kubernetes.io/safe-to-evict", DoNotDisrupt = "karpenter.sh/do-not-disrupt";

    /// <summary>The hints for a role, overridden by the annotations of <c>spec.podMetadata</c>.</summary>
    public static Dictionary<string, string> Annotations(DatabaseClusterSpec spec, string? role)
    {
        // Without the annotation, Cluster Autoscaler keeps every node whose pods have an emptyDir or a custom controller.
        bool stays = role is Names.Upgrade or Names.Reserve or Names.Restore or Names.History or Tenants.PoolNames.Role
            || (role == Names.Storage && spec.Storage.Copies == 1);
        Dictionary<string, string> all = stays
            ? new() { [SafeToEvict] = "false", [DoNotDisrupt] = "true" }
            : new() { [SafeToEvict] = "true" };
        foreach (var (key, value) in spec.PodMetadata?.Annotations?.AsEnumerable() ?? [])
        {
            all[key] = value;
        }

        return all;
    }
}
