using System.Globalization;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Resizing;

/// <summary>
/// Changes the CPU of the primary and the replicas in place (docs/decisions/0181). A pod whose hash differs from the spec's only by its CPU
/// gets an interim hash, is resized, and then gets the spec's hash. Any other outdated pod is replaced.
/// </summary>
internal sealed class CpuResizePlan(PlanDraft draft, ComputeImages images, V1Pod wanted)
{
    /// <summary>A pod annotation with two words: the target hash, and the time when the resize began or <see cref="GivenUp"/>.</summary>
    private const string ResizeAnnotation = "redoubt.dev/resize";
    private const string GivenUp = "given-up";
    private const string Cpu = "cpu";

    /// <summary>How long a resize may take. A kubelet defers it while other pods hold the node's CPUs.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _hash = wanted.Metadata.Annotations[Names.SpecHashAnnotation];
    private readonly ResourceQuantity? _request = CpuOf(draft.Spec.Compute.Resources?.Requests);
    private readonly ResourceQuantity? _limit = CpuOf(draft.Spec.Compute.Resources?.Limits);

    /// <summary>The hash of a pod during a resize. It is the same for every amount of CPU, and equals no hash of a real spec.</summary>
    private string InterimHash => field ??= "resizing-" + HashWith(_request is null ? null : new("1"), _limit is null ? null : new("1"));

    public void Plan()
    {
        foreach (var pod in draft.ComputePods.Concat(draft.Replicas).Where(p => p.IsLiving() && !PlanDraft.IsCurrent(p, wanted)))
        {
            // Only a kubelet that can resize reports a container's resources.
            if (Applied(pod) is not null && DiffersOnlyInCpu(pod) && FitPlan.Against(draft, wanted) is null && Resize(pod))
            {
                draft.Resized.Add(pod.Metadata.Name);
            }
        }
    }

    private static ResourceQuantity? CpuOf(IDictionary<string, ResourceQuantity>? amounts) =>
        amounts?.TryGetValue(Cpu, out var cpu) == true ? cpu : null;

    private static V1ResourceRequirements? Applied(V1Pod pod) =>
        pod.Status?.ContainerStatuses?.FirstOrDefault(c => c is { Name: Names.Compute, State.Running: not null })?.Resources;

    /// <summary>The API server sorts the keys, and the hash depends on their order.</summary>
    private static SortedDictionary<string, ResourceQuantity>? With(IDictionary<string, ResourceQuantity>? amounts, ResourceQuantity? cpu)
    {
        var all = new SortedDictionary<string, ResourceQuantity>(amounts?.ToDictionary() ?? [], StringComparer.Ordinal);
        all.Remove(Cpu);
        if (cpu is not null)
        {
            all[Cpu] = cpu;
        }

        return all.Count > 0 ? all : null;
    }

    /// <summary>
    /// A request or limit that the pod has may be a default of Kubernetes, so its spec is tried with and without each. One that the
    /// spec has lost is not tried: Kubernetes cannot remove it.
    /// </summary>
    private bool DiffersOnlyInCpu(V1Pod pod)
    {
        string? hash = pod.Metadata.Annotation(Names.SpecHashAnnotation);
        var has = pod.Container(Names.Compute).Resources;
        ResourceQuantity?[] requests = _request is null ? [null] : [CpuOf(has?.Requests), null];
        ResourceQuantity?[] limits = _limit is null ? [null] : [CpuOf(has?.Limits), null];
        return (_request ?? _limit) is not null
            && (hash == InterimHash || requests.Any(request => limits.Any(limit => HashWith(request, limit) == hash)));
    }

    private string HashWith(ResourceQuantity? request, ResourceQuantity? limit)
    {
        var cluster = KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(draft.Cluster));
        var resources = cluster.Spec.Compute.Resources!;
        (resources.Requests, resources.Limits) = (With(resources.Requests, request), With(resources.Limits, limit));
        cluster.Spec.Compute.Resources = resources is { Requests: null, Limits: null } ? null : resources;
        return ComputePodBuilder.Build(cluster, draft.Snapshot.Options.RunAsUser, 0, draft.VolumeId, images, false, draft.ServerCertificate)
            .WithQueryFiles(cluster.Spec.Monitoring).Metadata.Annotations[Names.SpecHashAnnotation];
    }

    /// <summary>Takes the next step of a pod's resize. Returns false when the pod has to be replaced instead.</summary>
    private bool Resize(V1Pod pod)
    {
        bool isAsked = Matches(pod.Container(Names.Compute).Resources);
        var unfinished = pod.Status.Conditions?.FirstOrDefault(
            c => c is { Type: "PodResizePending" or "PodResizeInProgress", Status: "True" });
        if (isAsked && unfinished is null && Matches(Applied(pod)))
        {
            Mark(pod, _hash, null, "it has the spec's CPU", new PlannedEvent(false, "ComputeResized", $"{pod.Name()} has its new CPU"));
            return true;
        }

        string? state = pod.Metadata.Annotation(ResizeAnnotation)?.Split(' ') is [var to, var value] && to == _hash ? value : null;
        if (state == GivenUp)
        {
            return false;
        }

        if (!DateTime.TryParse(state, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var began))
        {
            Mark(pod, InterimHash, draft.Snapshot.Now.ToString("O"), "its CPU changes");
        }
        else if (Obstacle(pod, isAsked ? unfinished : null, began) is { } why)
        {
            var told = new PlannedEvent(false, "ResizeNotPossible", $"{pod.Name()} cannot be resized in place, and is replaced: {why}");
            Mark(pod, InterimHash, GivenUp, "it cannot be resized", told);
        }
        else if (!isAsked)
        {
            // Where the spec has only a limit, a new pod would request as much.
            draft.Steps.Add(new PlanStep.ResizePod(ObjectKey.Of(pod), _request ?? _limit!, _limit));
        }

        draft.Activities.Add($"Changing the CPU of {pod.Name()}");
        return true;
    }

    private string? Obstacle(V1Pod pod, V1PodCondition? unfinished, DateTime began) => unfinished switch
    {
        _ when draft.Snapshot.Refusals.FirstOrDefault(r => r.IsTold && r.Subject == StepSubject.ResizeOf(pod.Name())) is { } refusal =>
            refusal.Error.Message,
        { Reason: "Infeasible" } when !(unfinished.ObservedGeneration < pod.Metadata.Generation) => unfinished.Message,
        _ when draft.Waits(began + Timeout - draft.Snapshot.Now) => null,
        _ => unfinished?.Message ?? "its kubelet has not done it within a minute",
    };

    /// <summary>Whether resources have the spec's CPU. They are compared in millicores, to which the API server rounds up.</summary>
    private bool Matches(V1ResourceRequirements? resources) => Milli(CpuOf(resources?.Requests)) == Milli(_request ?? _limit)
        && (_limit is null || Milli(CpuOf(resources?.Limits)) == Milli(_limit));

    private static decimal Milli(ResourceQuantity? cpu) => Math.Ceiling((cpu?.ToDecimal() ?? 0) * 1000);

    private void Mark(V1Pod pod, string hash, string? state, string why, params PlannedEvent[] told)
    {
        var annotations = new Dictionary<string, string?>
        {
            [Names.SpecHashAnnotation] = hash,
            [ResizeAnnotation] = state is null ? null : $"{_hash} {state}",
        };
        draft.Steps.Add(new PlanStep.MarkPod(ObjectKey.Of(pod), new Dictionary<string, string?>(), annotations, why) { Told = told });
    }
}
