using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning.Gateways;

/// <summary>
/// Keeps the wanted number of gateway pods for a cluster or a pool. Stopping a gateway ends its sessions. So one that serves is replaced
/// only on request, or for new resources or another certificate, and never for a new image or pod spec.
/// </summary>
internal sealed class GatewaySet(IReadOnlyList<V1Pod> pods, int instances)
{
    /// <summary>Builds the pod with a given number, as the spec wants it now.</summary>
    public required Func<int, V1Pod> Build { get; init; }

    /// <summary>Whether Kubernetes has given up a pod's node.</summary>
    public required Predicate<V1Pod> IsLost { get; init; }

    /// <summary>Whether a pod's node is silent or being drained.</summary>
    public required Predicate<V1Pod> IsAway { get; init; }

    /// <summary>Whether the first pod could run in place of the second.</summary>
    public required Func<V1Pod, V1Pod, bool> WouldBeTaken { get; init; }

    /// <summary>Holds back the replacement for new resources or settings, but not one on request.</summary>
    public required RolloutGate Gate { get; init; }

    public required Action<V1Pod, string, PlannedEvent> Create { get; init; }

    /// <summary>Deletes a pod. Returns false when the API server refuses, so that the pod still counts.</summary>
    public required Func<V1Pod, string, PlannedEvent[], bool> Delete { get; init; }

    /// <summary>Plans all pods but the <paramref name="useless"/>, which the caller deletes. Returns how many are outdated.</summary>
    public int Plan(IEnumerable<V1Pod> useless)
    {
        var wanted = NewPods().First();
        var living = pods.Except(useless).Where(p => !p.IsTerminating()).ToList();
        RemoveFailed(living, wanted);
        string asked = $"the spec asks for {Plural.Of(instances, "gateway")}";

        // A pod on a lost node gets no new clients. It may still serve its old ones, so it is left running.
        var away = living.FindAll(p => !IsLost(p) && (p.IsWithdrawn() || IsAway(p)));
        var counted = living.FindAll(p => !IsLost(p) && !away.Contains(p));
        foreach (var pod in counted.OrderBy(p => p.IsReady()).ThenBy(p => !IsOutdated(p, wanted))
            .ThenByDescending(p => p.Metadata.CreationTimestamp).Take(counted.Count - instances).ToList())
        {
            Stop(living, pod, asked);
        }

        counted.RemoveAll(p => !living.Contains(p));
        bool isHeld = Gate.Holds(counted.FindAll(p => Lacks(p, wanted, GatewayBuilder.RequiredAnnotation)));
        var due = counted.Find(p => isHeld ? Lacks(p, wanted, GatewayStatus.RestartAnnotation) : IsDue(p, wanted));
        if (counted.Count == instances && counted.TrueForAll(p => p.IsReady()) && due is not null && WouldBeTaken(wanted, due))
        {
            Stop(living, due, "a restart was requested, or its resources, settings or certificate have changed");
        }

        // A stand-in ends with its sessions when the node returns, so a silent or drained node gets one only if clients have no other.
        int present = counted.Count(living.Contains);
        int missing = Math.Max(instances - present - away.Count, present == 0 && away.Count <= instances ? 1 : 0);

        // The total is capped at twice the wanted number: a pod that tolerates every taint may be bound to the same lost node.
        foreach (var pod in NewPods().Take(Math.Min(missing, (2 * instances) - living.Count)))
        {
            Create(pod, asked, new PlannedEvent(false, "GatewayStarted", "A gateway is started"));
        }

        return pods.Count(p => p.IsLiving() && IsOutdated(p, wanted));
    }

    private static bool IsOutdated(V1Pod pod, V1Pod wanted) => !PlanDraft.IsCurrent(pod, wanted) || IsDue(pod, wanted);

    private static bool IsDue(V1Pod pod, V1Pod wanted) =>
        Lacks(pod, wanted, GatewayBuilder.RequiredAnnotation) || Lacks(pod, wanted, GatewayStatus.RestartAnnotation);

    /// <summary>Removing the request's annotation restarts nothing.</summary>
    private static bool Lacks(V1Pod pod, V1Pod wanted, string annotation) =>
        wanted.Metadata.Annotation(annotation) is { } value && pod.Metadata.Annotation(annotation) != value;

    /// <summary>Deletes the pods that serve nobody and never will.</summary>
    private void RemoveFailed(List<V1Pod> living, V1Pod wanted)
    {
        foreach (var pod in living.ToList())
        {
            if (pod.IsTerminal())
            {
                Delete(pod, $"it has terminated ({pod.Status?.Reason ?? pod.Status?.Phase})", []);
                living.Remove(pod);
            }
            else if (!pod.IsReady() && !IsLost(pod) && (pod.RunsSince() is null ? IsOutdated(pod, wanted) : IsDue(pod, wanted)))
            {
                Stop(living, pod, "it is not ready and is replaced to match the spec");
            }
        }
    }

    private void Stop(List<V1Pod> living, V1Pod pod, string why)
    {
        if (Delete(pod, why, [new PlannedEvent(false, "GatewayStopped", $"A gateway is stopped: {why}")]))
        {
            living.Remove(pod);
        }
    }

    private IEnumerable<V1Pod> NewPods() =>
        Enumerable.Range(0, int.MaxValue).Select(Build).Where(pod => pods.All(other => other.Name() != pod.Name()));
}
