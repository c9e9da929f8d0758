using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>What outlives a cluster follows its deletion policy, whenever that changes, and is safe from Argo CD.</summary>
public sealed class RetentionPlanTests
{
    private static readonly string[] Own = ["app", "ca", "roles", "superuser", "tls", "tls-v2"];

    [Theory]
    [InlineData("ready")]
    [InlineData("delete-3-retain")]
    public void Retain_takes_the_owner_off_every_Secret_before_the_finalizer_goes(string name)
    {
        var steps = ClusterPlanner.Plan(WithSecrets(name, "Retain", Owners.Owned)).Steps;
        Assert.Equal(Own, Suffixes(steps.OfType<PlanStep.Disown>().Select(s => s.Key.Name)));
        Assert.Empty(steps.OfType<PlanStep.SetFinalizer>());
    }

    [Fact]
    public void Delete_removes_Secrets_that_have_no_owner_yet_and_no_others()
    {
        var steps = ClusterPlanner.Plan(WithSecrets("delete-3-retain", "Delete", Owners.Kept) with { Claims = [] }).Steps;
        Assert.Equal(Own, Suffixes(steps.Select(s => Assert.IsType<PlanStep.Delete>(s).Key.Name)));

        steps = ClusterPlanner.Plan(WithSecrets("delete-3-retain", "Delete", Owners.Owned) with { Claims = [] }).Steps;
        Assert.False(Assert.IsType<PlanStep.SetFinalizer>(Assert.Single(steps)).Present);
    }

    [Fact]
    public void Every_object_that_is_written_has_an_owner_or_is_not_pruned()
    {
        var written = Observations.All.SelectMany(o => ClusterPlanner.Plan(o).Steps)
            .Select(s => ((s as PlanStep.Apply)?.Object ?? (s as PlanStep.Create)?.Object)?.Metadata).OfType<V1ObjectMeta>()
            .Where(m => m.OwnerReferences is null).ToList();
        Assert.NotEmpty(written);
        Assert.All(written, m =>
        {
            Assert.Equal("Prune=false,Delete=false", m.Annotations["argocd.argoproj.io/sync-options"]);
            Assert.Equal("IgnoreExtraneous", m.Annotations["argocd.argoproj.io/compare-options"]);
            Assert.Equal(m.Labels[Names.ClusterLabel], m.Labels["app.kubernetes.io/instance"]);
        });
    }

    [Fact]
    public void Objects_of_an_earlier_release_that_are_no_longer_applied_are_annotated()
    {
        static V1ObjectMeta Released(DatabaseCluster cluster, string name, string? role)
        {
            var metadata = Owners.Kept(cluster, name, role);
            metadata.Annotations = null;
            return metadata;
        }

        var seen = WithSecrets("ready", "Retain", Released);
        string cluster = seen.Cluster.Metadata.Name;
        var wayBack = new DatabaseSnapshot { Metadata = Released(seen.Cluster, $"{cluster}-until-1", null) };
        var users = new DatabaseSnapshot { Metadata = new V1ObjectMeta { Name = $"{cluster}-mine" } };
        var steps = ClusterPlanner.Plan(seen with { Snapshots = [wayBack, users] }).Steps;
        Assert.Equal(["roles", "tls-v2", "until-1"], Suffixes(steps.OfType<PlanStep.Annotate>().Select(s => s.Key.Name)));
    }

    private static string[] Suffixes(IEnumerable<string> names) => [.. names.Select(n => n.Split('-', 2)[1]).Order(StringComparer.Ordinal)];

    /// <summary>An observation with all Secrets that the operator makes, cert-manager's, and a user's copy that has our labels.</summary>
    private static ClusterSnapshot WithSecrets(string name, string policy, Func<DatabaseCluster, string, string?, V1ObjectMeta> metadata)
    {
        var seen = Observations.Of(name);
        var cluster = seen.Cluster;
        cluster.Spec.DeletionPolicy = policy;
        foreach (var secret in seen.Secrets)
        {
            secret.Metadata.OwnerReferences = metadata(cluster, "", null).OwnerReferences;
        }

        var more = ((string[])["roles", "tls-v2", "server", "app-copy", "tls-v2-copy"])
            .Select(suffix => new V1Secret { Metadata = metadata(cluster, $"{cluster.Metadata.Name}-{suffix}", null) });
        return seen with { Secrets = [.. seen.Secrets, .. more] };
    }
}
