using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Sleep;
using Redoubt.Operator.Tests.Plans;

namespace Redoubt.Operator.Tests.Gateways;

/// <summary>The golden cases' inputs with two gateways that are ready, and ways to vary them.</summary>
internal static class GatewayCases
{
    public const string Primary = "demo-compute-1";

    public static ClusterSnapshot Of(string name)
    {
        var seen = Observations.Of(name);
        seen.Cluster.Spec.Gateway = new GatewaySpec();
        string config = PostgresConfigBuilder.HashOf(PostgresConfigBuilder.Build(seen.Cluster));
        foreach (var pod in seen.Pods.Where(p => p.IsCompute()))
        {
            pod.Spec.Containers[0].Env.Add(PodParts.Env(Variables.GatewayFile, "file"));
            pod.Metadata.Annotations[Names.ConfigHashAnnotation] = config;
        }

        var gateways = Created(ClusterPlanner.Plan(seen)).Where(p => p.Role() == Names.Gateway).ToList();
        foreach (var (index, pod) in gateways.Index())
        {
            (pod.Metadata.CreationTimestamp, pod.Spec.NodeName) = (seen.Now.AddHours(index - 5), $"w{index + 2}");
            pod.Status = new V1PodStatus { Phase = "Running", Conditions = [new V1PodCondition { Type = "Ready", Status = "True" }] };
        }

        return seen with { Pods = [.. seen.Pods, .. gateways], Gateways = gateways.ToDictionary(p => p.Name(), _ => GatewayAnswer.Idle) };
    }

    /// <summary>The primary has slept for so long, and storage has not heard it since.</summary>
    public static ClusterSnapshot Asleep(this ClusterSnapshot seen, TimeSpan time)
    {
        long ms = (long)time.TotalMilliseconds;
        var reports = seen.Reports.ToDictionary(r => r.Key, r => r.Value.Storage is not { } storage ? r.Value : r.Value with
        {
            Storage = storage with { Segments = [.. storage.Segments.Select(s => s with { Writer = Primary, WriterSilentMs = ms })] },
        });
        return (seen with { Reports = reports }).Reporting(r => r with
        {
            AsleepAt = seen.Now,
            Compute = r.Compute! with { State = ProcessStates.Sleeping, SleepingMs = ms, Segments = [], OrderNonce = "nonce" },
        });
    }

    public static ClusterSnapshot Reporting(this ClusterSnapshot seen, Func<PodReport, PodReport> change) =>
        seen with { Reports = seen.Reports.ToDictionary(r => r.Key, r => r.Key == Primary ? change(r.Value) : r.Value) };

    public static ClusterSnapshot Without(this ClusterSnapshot seen, string pod) =>
        seen with { Pods = [.. seen.Pods.Where(p => p.Name() != pod)], Reports = seen.Reports.Where(r => r.Key != pod).ToDictionary() };

    /// <summary>Plans, and writes the status into the cluster.</summary>
    public static ClusterPlan Reconcile(this ClusterSnapshot seen)
    {
        var plan = ClusterPlanner.Plan(seen);
        seen.Cluster.Status = plan.Status;
        return plan;
    }

    public static V1Pod Pod(this ClusterSnapshot seen, string name) => seen.Pods.Single(p => p.Name() == name);

    public static List<V1Pod> Created(this ClusterPlan plan) =>
        [.. plan.Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Pod>()];

    /// <summary>The nodes that a new pod prefers not to run on.</summary>
    public static string[] AvoidedNodes(this V1Pod pod) =>
    [
        .. pod.Spec.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution[^1].Preference.MatchFields
            .Select(field => field.Values[0]),
    ];

    /// <summary>What the plan does to pods, such as <c>delete demo-compute-1</c>.</summary>
    public static string[] Acts(this ClusterPlan plan) =>
    [
        .. plan.Steps.Select(step => step switch
        {
            PlanStep.Create { Object: V1Pod pod } => $"create {pod.Name()}",
            PlanStep.Delete { Type.Kind: "Pod" } delete => $"delete {delete.Key.Name}",
            PlanStep.MarkPod mark when mark.Labels.ContainsKey(Names.RoleLabel) => $"label {mark.Key.Name}",
            PlanStep.Order order => $"{order.What.Action} {order.Pod.Name()}",
            PlanStep.ConfirmAsleep confirm => $"ask {confirm.Pod.Name()}",
            _ => null,
        }).OfType<string>(),
    ];

    public static V1Condition Condition(this ClusterPlan plan, string type) => plan.Status!.Conditions!.Single(c => c.Type == type);
}
