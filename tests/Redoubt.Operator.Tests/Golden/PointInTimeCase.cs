using System.Text.Json.Serialization;
using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>The pod of an entry of <c>spec.pointInTimeReplicas</c> in a few words.</summary>
internal sealed class PointInTimeCase : PodCase
{
    [JsonPropertyName("name")] public required string Name { get; init; }
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary>The observation with the pod that the planner creates for the entry.</summary>
    public ClusterSnapshot AddTo(ClusterSnapshot seen)
    {
        string name = Names.PointInTimeReplica(seen.Cluster.Name(), Name);
        var pod = ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Pod>()
            .Single(p => p.Name() == name);
        Describe(pod, "127.0.9.7", "w2");
        var report = new ComputeReport { Role = ProcessRoles.Replica, State = State!, Message = Message, ReplayLsn = "0/1800000" };
        var reports = new Dictionary<string, PodReport>(seen.Reports) { [name] = new(null, report, null) };
        return seen with { Pods = [.. seen.Pods, pod], Reports = reports };
    }
}
