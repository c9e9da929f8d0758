using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Tests.Plans;

namespace Redoubt.Operator.Tests.Load;

/// <summary>What <c>spec.monitoring.loadHistory</c> does to pods.</summary>
public sealed class LoadSettingTests
{
    [Theory]
    [InlineData("7d", null)]
    [InlineData("168h", null)]
    [InlineData("36h", "36h")]
    [InlineData("off", "off")]
    public void It_reaches_computes_and_branches_and_the_default_changes_no_pod(string setting, string? variable)
    {
        var cluster = Observations.Of("ready").Cluster;
        var branch = new DatabaseBranch { Metadata = new() { Name = "pr", Uid = "1" }, Spec = new() { Cluster = cluster.Name() } };
        var (volume, images) = (cluster.Status!.VolumeId!, new ComputeImages("compute:1", null));
        var before = Pods();
        cluster.Spec.Monitoring.LoadHistory = setting;
        Assert.All(Pods(), (pod, i) =>
        {
            Assert.Equal(variable, pod.Spec.Containers[0].Env.SingleOrDefault(e => e.Name == Variables.LoadHistory)?.Value);
            string hash = pod.GetAnnotation(Names.SpecHashAnnotation);
            Assert.Equal(variable is null, hash == before[i].GetAnnotation(Names.SpecHashAnnotation));
        });

        V1Pod[] Pods() =>
        [
            ComputePodBuilder.Build(cluster, null, 1, volume, images),
            BranchBuilder.Pod(branch, BranchBuilder.AsCluster(branch, cluster), null, 1, volume, images),
        ];
    }
}
