using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>A pod that tolerates every taint may be bound to a lost node, and so may each of its replacements.</summary>
public sealed class LostNodePodTests
{
    [Theory]
    [InlineData("demo-compute-1")]
    [InlineData("demo-compute-2")]
    public void A_pod_that_does_not_start_on_a_lost_node_is_replaced_after_a_minute_and_not_at_once(string name)
    {
        Assert.False(IsDeleted(name, TimeSpan.FromSeconds(1)));
        Assert.True(IsDeleted(name, TimeSpan.FromSeconds(61)));
    }

    private static bool IsDeleted(string name, TimeSpan age)
    {
        var seen = Observations.Of("failover-all-starved");
        var pod = seen.Pods.Single(p => p.Metadata.Name == name);
        (pod.Status.Phase, pod.Metadata.CreationTimestamp) = ("Pending", seen.Now - age);
        pod.Status.Conditions.Single(c => c.Type == "Ready").Status = "False";
        seen.Nodes.Single(n => n.Metadata.Name == pod.Spec.NodeName).Status.Conditions.Single().Status = "Unknown";
        var reports = seen.Reports.Where(r => !r.Key.StartsWith("demo-compute", StringComparison.Ordinal)).ToDictionary();
        var pods = seen.Pods.Where(p => p == pod || p.Metadata.Name != "demo-compute-2").ToList();
        return ClusterPlanner.Plan(seen with { Reports = reports, Pods = pods }).Steps.OfType<PlanStep.Delete>()
            .Any(step => step.Key.Name == name);
    }
}
