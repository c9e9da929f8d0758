using k8s.Models;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>Plans a cluster as one that release 0.3.0 has created: its claims exist, and lack the mark of the default window.</summary>
internal static class ReleasedCluster
{
    public static ClusterPlan Plan(ClusterSnapshot seen)
    {
        var made = ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1PersistentVolumeClaim>();
        List<V1PersistentVolumeClaim> claims = [.. seen.Claims, .. made];
        claims.ForEach(claim => claim.Metadata.Annotations.Remove(Names.DefaultHistoryAnnotation));
        return ClusterPlanner.Plan(seen with { Claims = claims });
    }
}
