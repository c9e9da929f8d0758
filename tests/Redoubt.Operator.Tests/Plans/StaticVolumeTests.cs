using k8s.Models;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>Kubernetes does not note the node on the claim of a volume that existed beforehand.</summary>
public sealed class StaticVolumeTests
{
    private const string SelectedNode = "volume.kubernetes.io/selected-node";

    [Fact]
    public void The_node_is_noted_while_the_pod_runs_and_the_copy_is_replaced_when_that_node_is_gone()
    {
        var running = Observations.Of("ready");
        running.Pods.Single(p => p.Metadata.Name == "demo-storage-4").Spec.NodeName = "w9";
        var noted = Applied(running).Metadata.Annotations;

        var lost = Observations.Of("repair-node-gone");
        Assert.All(lost.Claims, c => c.Metadata.Annotations.Remove(SelectedNode));
        Assert.Empty(ClusterPlanner.Plan(lost).Steps.OfType<PlanStep.Delete>());
        lost.Claims[4].Metadata.Annotations = noted;
        var deletion = ClusterPlanner.Plan(lost).Steps.OfType<PlanStep.Delete>().First();
        Assert.Equal("the volume of demo-storage-4 is on node w9, which is gone", deletion.Why);
    }

    [Fact]
    public void The_note_outlives_the_pod_and_beats_the_node_that_the_volume_was_made_for()
    {
        var seen = Observations.Of("repair-node-gone");
        seen.Claims[4].Metadata.Annotations[Names.NodeAnnotation] = "w2";
        Assert.Equal("w2", Applied(seen).Metadata.Annotations[Names.NodeAnnotation]);
    }

    private static V1PersistentVolumeClaim Applied(ClusterSnapshot seen) => ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Apply>()
        .Select(s => s.Object).OfType<V1PersistentVolumeClaim>().Single(c => c.Metadata.Name == "demo-storage-4");
}
