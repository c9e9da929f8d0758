using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>How the files of custom queries reach pods, and their problems the status.</summary>
public sealed class QueryFilesTests
{
    [Fact]
    public void A_compute_mounts_each_file_once_and_starts_without_it()
    {
        var plain = Created(Observations.Of("compute-killed"));
        var pod = Created(WithQueries(Observations.Of("compute-killed")));
        Assert.DoesNotContain(plain.Spec.Volumes, volume => volume.Projected is not null);
        Assert.NotEqual(plain.Metadata.Annotations[Names.SpecHashAnnotation], pod.Metadata.Annotations[Names.SpecHashAnnotation]);

        var volume = Assert.Single(pod.Spec.Volumes, volume => volume.Projected is not null);
        var agent = pod.Spec.Containers[0];
        Assert.Equal(
            agent.VolumeMounts.Single(mount => mount.Name == volume.Name).MountPath,
            agent.Env.Single(variable => variable.Name == "REDOUBT_CUSTOM_QUERIES_DIR").Value);
        var sources = volume.Projected.Sources;
        Assert.Equal(3, sources.Count);
        Assert.Equal(("team", true), (sources[1].ConfigMap.Name, sources[1].ConfigMap.Optional));
        Assert.Equal(("team", true), (sources[2].Secret.Name, sources[2].Secret.Optional));
        string list = pod.Metadata.Annotations[sources[0].DownwardAPI.Items[0].FieldRef.FieldPath.Split('\'')[1]];
        Assert.Equal([sources[1].ConfigMap.Items[0].Path, sources[2].Secret.Items[0].Path], list.Split('\n'));
    }

    [Fact]
    public void The_pod_from_which_branches_streams_and_history_commands_derive_has_none()
    {
        var seen = WithQueries(Observations.Of("ready"));
        var images = ComputeImages.Wanted(seen.Cluster.Spec, seen.Options);
        var pod = ComputePodBuilder.Build(seen.Cluster, userId: null, generation: 1, "volume", images);
        Assert.DoesNotContain(pod.Spec.Volumes, volume => volume.Projected is not null);
    }

    [Fact]
    public void The_primarys_problem_is_a_condition_while_the_spec_names_files()
    {
        const string Problem = "Custom metrics fail: ConfigMap/team/q: it does not exist";
        var seen = Observations.Of("ready");
        seen = seen with
        {
            Reports = seen.Reports.ToDictionary(
                pod => pod.Key,
                pod => pod.Value.Compute is { } compute
                    ? pod.Value with { Compute = compute with { CustomMetricsProblem = Problem } }
                    : pod.Value),
        };
        Assert.DoesNotContain(Conditions(seen), condition => condition.Type == ConditionTypes.CustomMetricsFailing);

        // A primary that has the files is not replaced.
        _ = seen.Pods.Single(pod => pod.IsCompute()).WithQueryFiles(WithQueries(seen).Cluster.Spec.Monitoring);
        Assert.All(ClusterPlanner.Plan(seen).Steps, step => Assert.IsType<PlanStep.Apply>(step));
        Assert.Equal(Problem, Conditions(seen).Single(c => c.Type == ConditionTypes.CustomMetricsFailing).Message);

        static IList<V1Condition> Conditions(ClusterSnapshot seen) => ClusterPlanner.Plan(seen).Status!.Conditions!;
    }

    private static ClusterSnapshot WithQueries(ClusterSnapshot seen)
    {
        seen.Cluster.Spec.Monitoring.CustomQueriesConfigMap = [new() { Name = "team", Key = "q" }, new() { Name = "team", Key = "q" }];
        seen.Cluster.Spec.Monitoring.CustomQueriesSecret = [new() { Name = "team", Key = "q" }];
        return seen;
    }

    private static V1Pod Created(ClusterSnapshot seen) =>
        ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Create>().Select(step => step.Object).OfType<V1Pod>().First();
}
