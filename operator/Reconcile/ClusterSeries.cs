using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>Publishes the metrics that tell dashboards and alerts what a cluster should have, and which pods do not count.</summary>
public static class ClusterSeries
{
    /// <summary>Replaces the cluster's series. A null status removes them.</summary>
    public static void Publish(OperatorMetrics metrics, ObjectKey cluster, DatabaseClusterStatus? status, IEnumerable<V1Pod> pods)
    {
        var known = (status?.Conditions ?? []).Where(c => c.Status is "True" or "False");
        metrics.Conditions.Replace(cluster, known.Select(c => (new[] { c.Type }, c.Status == "True")));
        metrics.ReadOnly.Replace(cluster, status is null ? [] : [([], IsReadOnly(status))]);
        var roles = status is null ? [] : Roles(cluster.Name, status, pods);
        metrics.Pods.Replace(cluster, roles.Select(p => (new[] { p.Key, p.Value }, true)));
    }

    private static bool IsReadOnly(DatabaseClusterStatus status) => status.Follow is not null || status.Import
        is { IsExport: true, IsCutOver: true }
        or { IsExport: false, IsCutOver: false, Phase: not (ImportPhases.Cancelling or ImportPhases.Cancelled) };

    private static Dictionary<string, string> Roles(string cluster, DatabaseClusterStatus status, IEnumerable<V1Pod> pods)
    {
        var roles = new Dictionary<string, string>();
        foreach (var pod in pods)
        {
            string? role = pod.Role() switch
            {
                Names.Storage when Names.StorageGeneration(cluster, pod.Name()) != (status.StorageGeneration ?? 1) => "kept",
                Names.Compute => "former-primary",
                Names.Storage or Names.Successor or Names.Leaving or Names.Replica or Names.PointInTime or Names.Gateway => pod.Role(),
                _ => null,
            };
            if (role is not null)
            {
                roles[pod.Name()] = role;
            }
        }

        // The status also names pods that are missing.
        foreach (var segment in status.Segments ?? [])
        {
            roles[segment.Name] = Names.Storage;
        }

        if (status.Primary is { } primary)
        {
            roles[primary] = "primary";
        }

        return roles;
    }
}
