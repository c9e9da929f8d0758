using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>
/// The planner against files: <c>Cases/X.input.yaml</c> describes an observation, <c>Cases/X.expected.yaml</c> is the plan.
/// REDOUBT_UPDATE_GOLDEN=1 writes the expected files.
/// </summary>
public sealed class GoldenPlannerTests
{
    private static readonly string Folder = Repository.PathOf("tests", "Redoubt.Operator.Tests", "Golden", "Cases");

    public static TheoryData<string> Cases => [.. Directory.GetFiles(Folder, "*.input.yaml").Select(f => Path.GetFileName(f)[..^".input.yaml".Length]).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Plan_is_as_expected(string name)
    {
        var input = GoldenCase.Read(Path.Combine(Folder, name + ".input.yaml"));
        var plan = ClusterPlanner.Plan(input.Snapshot());
        Repository.MatchesGolden(YamlText.Write(Show(plan, input.ShowObjects, input.ShowRouting)), Path.Combine(Folder, name + ".expected.yaml"));
    }

    /// <summary>An operator that builds pods differently replaces all of them when it is upgraded. That may have to be, and is then said in docs/operating/upgrade.md.</summary>
    [Fact]
    public void Pods_are_built_as_in_the_last_release()
    {
        var built = string.Concat(
            from name in (string[])["create-minimal", "create-standard", "compute-spread", "custom-image-1-starts"]
            from step in ReleasedCluster.Plan(GoldenCase.Read(Path.Combine(Folder, name + ".input.yaml")).Snapshot()).Steps.OfType<PlanStep.Create>()
            where step.Object is V1Pod
            select $"{name} {step.Object.Metadata.Name} {step.Object.Metadata.Annotations[Names.SpecHashAnnotation]}\n");
        Assert.True(
            built == File.ReadAllText(Repository.PathOf("tests", "releases", "pods.txt")),
            $"an upgrade would replace the pods of every running cluster. Where that has to be, say so in docs/operating/upgrade.md and write into tests/releases/pods.txt:\n{built}");
    }

    [Theory]
    [InlineData("pages-4-volume-held", 6)]
    [InlineData("pages-5-volume-goes", 5)]
    public void The_last_holder_of_a_shard_is_not_evicted(string name, int available)
    {
        var plan = ClusterPlanner.Plan(GoldenCase.Read(Path.Combine(Folder, name + ".input.yaml")).Snapshot());
        var budgets = plan.Steps.OfType<PlanStep.Apply>().Select(s => s.Object).OfType<V1PodDisruptionBudget>();
        var budget = Assert.Single(budgets, b => b.Metadata.Name.Contains("storage", StringComparison.Ordinal));
        Assert.Contains($"\"minAvailable\":{available},", k8s.KubernetesJson.Serialize(budget), StringComparison.Ordinal);
    }

    [Fact]
    public void The_computes_of_a_copy_are_told_its_id()
    {
        var plan = ClusterPlanner.Plan(GoldenCase.Read(Path.Combine(Folder, "subscriptions-2-new-primary.input.yaml")).Snapshot());
        var pod = Assert.Single(plan.Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Pod>());
        Assert.Equal(plan.Status!.CopyId, Assert.Single(pod.Spec.Containers[0].Env, e => e.Name == "REDOUBT_COPY_ID").Value);
    }

    [Fact]
    public void Planning_twice_gives_the_same_plan()
    {
        foreach (var name in Cases.Select(c => c.Data))
        {
            var input = GoldenCase.Read(Path.Combine(Folder, name + ".input.yaml"));
            Assert.Equal(Text(), Text());
            string Text() => Show(ClusterPlanner.Plan(input.Snapshot()), true).ToJsonString();
        }
    }

    private static JsonObject Show(ClusterPlan plan, bool showObjects, bool showRouting = false)
    {
        var steps = new JsonArray();
        var upkeep = new JsonArray();
        var objects = new JsonArray();
        foreach (var step in plan.Steps)
        {
            switch (step)
            {
                case PlanStep.Apply { Object: V1Service service } when showRouting && service.Metadata.Name.EndsWith("-rw", StringComparison.Ordinal):
                    steps.Add($"lead writers to {service.Spec.Selector[Names.PodLabel]}");
                    break;
                case PlanStep.Order order:
                    steps.Add($"{(order.IfPreviousDone == true ? "if that is done, " : "")}order {Name(order.Pod)}: {order.What.Path}");
                    break;
                case PlanStep.Apply { Object: var o }:
                    upkeep.Add(Name(o));
                    objects.Add(Full(o));
                    break;
                case PlanStep.Create { Object: var o }:
                    var avoided = (o as V1Pod)?.Spec.Affinity?.NodeAffinity?.PreferredDuringSchedulingIgnoredDuringExecution?[^1].Preference.MatchFields;
                    var where = showRouting && avoided is not null ? $" away from {string.Join(", ", avoided.Select(f => f.Values[0]))}" : "";
                    steps.Add($"{(step.IfPreviousDone == false ? "if that is refused, " : "")}create {Name(o)}{where}: {step.Why}");
                    objects.Add(Full(o));
                    break;
                case PlanStep.Delete d:
                    steps.Add($"delete {d.Type.Kind} {d.Key.Name}{(d.GraceSeconds is { } g ? $" within {g} s" : "")}: {d.Why}");
                    break;
                case PlanStep.AnnotatePod a:
                    steps.Add($"annotate Pod {a.Key.Name} with {string.Join(", ", a.Annotations.Keys)}: {a.Why}");
                    break;
                case PlanStep.MarkPod m:
                    steps.Add($"mark Pod {m.Key.Name} with {string.Join(", ", m.Labels.Concat(m.Annotations).Select(p => $"{p.Key}={p.Value}"))}: {m.Why}");
                    break;
                case PlanStep.Annotate a:
                    steps.Add($"annotate {a.Type.Kind} {a.Key.Name} with {string.Join(", ", a.Annotations.Select(p => $"{p.Key}={p.Value}"))}: {a.Why}");
                    break;
                case PlanStep.Disown d:
                    steps.Add($"disown {d.Type.Kind} {d.Key.Name}: {d.Why}");
                    break;
                case PlanStep.CheckPod c:
                    steps.Add($"check {Name(c.Pod)}");
                    break;
                case PlanStep.SetFinalizer f:
                    steps.Add(f.Present ? "add finalizer" : "remove finalizer");
                    break;
            }
        }

        var shown = new JsonObject { ["steps"] = steps };
        if (showObjects)
        {
            shown["objects"] = objects;
        }
        else if (!showRouting)
        {
            shown["upkeep"] = upkeep;
        }

        shown["events"] = new JsonArray([.. plan.Events.Select(e => (JsonNode)$"{(e.Warning ? "Warning" : "Normal")} {e.Reason}: {e.Message}")]);
        if (plan.CheckAgainAfter is { } again)
        {
            shown["checkAgainAfterMs"] = (long)again.TotalMilliseconds;
        }

        shown["status"] = plan.Status is null ? null : JsonNode.Parse(KubernetesJson.Serialize(plan.Status));
        return shown;
    }

    private static string Name(IKubernetesObject<V1ObjectMeta> o) => $"{ResourceType.Of(o).Kind} {o.Metadata.Name}";

    private static JsonNode Full(IKubernetesObject<V1ObjectMeta> o)
    {
        o.ApiVersion = ResourceType.Of(o).ApiVersion;
        o.Kind = ResourceType.Of(o).Kind;
        return JsonNode.Parse(KubernetesJson.Serialize(o))!;
    }
}
