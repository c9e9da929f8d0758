using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Golden;

namespace Redoubt.Operator.Tests.Moves;

/// <summary>A drain takes no local disk of a kept volume, although that has no pods.</summary>
public sealed class KeptMoveTests
{
    private readonly CloudWorld _cloud = new() { HasLocalDisks = true };
    private readonly string _kept;

    public KeptMoveTests()
    {
        _kept = _cloud.World.Status.VolumeId!;
        _cloud.World.Change(spec => spec.Postgres.Version = 18);
        _cloud.World.Settle();
        Assert.Equal((3, 0), (KeptClaims.Count, KeptNodes.Count));
    }

    private List<V1PersistentVolumeClaim> KeptClaims => _cloud.Claims.FindAll(claim => claim.GetLabel(Names.VolumeLabel) == _kept);

    private List<string> KeptNodes =>
        [.. _cloud.World.All<V1Pod>().Where(pod => KeptClaims.Exists(c => c.Name() == pod.Name())).Select(pod => pod.Spec.NodeName)];

    [Theory]
    [InlineData("karpenter.sh/disrupted")]
    [InlineData("cordon")]
    public void Its_copies_move_before_their_nodes_are_empty(string how)
    {
        _cloud.Nodes.AddRange([new NodeCase("w4", "b").Build(), new NodeCase("w5", "c").Build()]);
        var awaited = _cloud.World.Pods(Names.Storage).FindAll(pod => pod.Spec.NodeName is "w2" or "w3");
        _cloud.Close(how, "w2", "w3");
        _cloud.World.Settle(2);
        Assert.Equal(["w1", "w2", "w3"], KeptNodes.Order());
        Assert.InRange(_cloud.MinAvailable("-storage"), 6, 8);

        _cloud.World.RunUntil(() => awaited.TrueForAll(pod => pod.IsTerminating()));
        Assert.Equal(2, KeptClaims.Count(claim => claim.Name().EndsWith("-m1", StringComparison.Ordinal)));
        _cloud.World.Settle(12);

        Assert.Equal(["yes", "yes", "yes"], KeptClaims.Select(claim => claim.GetAnnotation("redoubt.dev/archived")));
        Assert.Equal((0, Losses.Zone), (KeptNodes.Count, _cloud.World.Status.Survives));
    }

    [Fact]
    public void It_has_pods_on_nodes_that_Karpenter_would_delete_as_empty()
    {
        _cloud.Nodes.ForEach(node => node.SetLabel("karpenter.sh/nodepool", "default"));
        _cloud.World.Settle(8);

        Assert.Equal(["w1", "w2", "w3"], KeptNodes.Order());
    }

    [Fact]
    public void The_cluster_survives_no_more_than_it_does()
    {
        _cloud.Copies = false;
        KeptClaims.ForEach(claim => claim.SetLabel(Names.ZoneLabel, "a"));
        _cloud.World.Settle(1);

        Assert.Equal(Losses.Node, _cloud.World.Status.Survives);
        Assert.Contains(_kept, _cloud.World.Condition(ConditionTypes.FaultTolerant)!.Message, StringComparison.Ordinal);
    }
}
