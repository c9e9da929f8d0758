using System.Net;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Plans;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Health;

/// <summary>The status names what a cluster waits for, and calls it stalled only when a person must act.</summary>
public sealed class CauseTests
{
    [Fact]
    public void A_new_cluster_says_that_a_quota_refuses_its_gateway()
    {
        var seen = Observations.Of("ready");
        seen.Cluster.Spec.Gateway = new GatewaySpec();
        seen.Cluster.Status!.Conditions = [new() { Type = ConditionTypes.Ready, Status = "False", Reason = "Creating" }];
        var error = new KubeApiException(HttpStatusCode.Forbidden, "Forbidden", "pods are forbidden: exceeded quota: team");

        var status = ClusterPlanner.Plan(seen with { Refusals = [new(StepSubject.PodsOf(Names.Gateway), 1, error)] }).Status!;

        Assert.Equal("Creating (6 of 6)", status.Phase);
        Assert.Matches("; .*exceeded quota: team.*spec.gateway.resources$", status.Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_extension_that_the_old_image_lacks_does_not_stall_the_change_to_a_new_one(bool newHasIt)
    {
        var world = new UpgradeWorld();
        string old = world.Status.Primary!;
        world.Vary = seen => seen with
        {
            Reports = seen.Reports.ToDictionary(r => r.Key, r => r.Value.Compute is { } said && (r.Key == old || !newHasIt)
                ? r.Value with { Compute = said with { DeclarationProblem = "extension vector is not available" } } : r.Value),
        };
        world.Change(spec => spec.Postgres.Image = "pgvector:17");
        for (int round = 0; round < 10; round++)
        {
            world.Round();
            Assert.True(world.Condition(ConditionTypes.Stalled) is null || (!newHasIt && world.Status.Primary != old));
        }

        Assert.Equal(newHasIt ? null : "DeclarationFailed", world.Condition(ConditionTypes.Stalled)?.Reason);
    }

    [Fact]
    public void A_removal_that_has_failed_is_repeated_although_the_spec_has_been_observed()
    {
        var error = new KubeApiException(HttpStatusCode.InternalServerError, "InternalError", "etcd is away");
        var seen = Observations.Of("ready") with { Refusals = [new(StepSubject.DeletionOf(ResourceType.PodMonitors, "demo"), 1, error)] };

        Assert.Contains(ClusterPlanner.Plan(seen).Steps, step => (step as PlanStep.Delete)?.Type == ResourceType.PodMonitors);
    }
}
