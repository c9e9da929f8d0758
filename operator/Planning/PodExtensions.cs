using k8s.Models;
using Redoubt.Operator.Planning.Tenants;

namespace Redoubt.Operator.Planning;

/// <summary>Questions about pods, claims and nodes that the planner asks.</summary>
public static class PodExtensions
{
    private static readonly HashSet<string> ImageTroubles = ["ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "RegistryUnavailable"];
    private static readonly HashSet<string> ConfigTroubles = ["CreateContainerConfigError", "CreateContainerError", "RunContainerError"];

    public static bool IsTerminating(this V1Pod pod) => pod.Metadata.DeletionTimestamp is not null;

    /// <summary>Whether our container in it has ended for good. One that somebody else has put beside it (a service mesh) may go on, and keeps the pod <c>Running</c>.</summary>
    public static bool IsTerminal(this V1Pod pod) => pod.Status?.Phase is "Failed" or "Succeeded" || (pod.Spec?.RestartPolicy == "Never" && pod.OwnState()?.Terminated is not null);

    public static bool IsReady(this V1Pod pod) =>
        !pod.IsTerminating() && !pod.IsTerminal() && pod.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true;

    public static string? Role(this V1Pod pod) => pod.Metadata.Label(Names.RoleLabel);

    /// <summary>Whether a PostgreSQL runs in it, the primary's, a replica's, a branch's or an upgrade's.</summary>
    public static bool IsCompute(this V1Pod pod) => pod.Role() is Names.Compute or Names.Replica or Names.PointInTime or Names.Branch or Names.Upgrade;

    /// <summary>Whether a storage process runs in it, also one that a copy moves to or from.</summary>
    public static bool IsStorage(this V1Pod pod) => pod.Role() is Names.Storage or Names.Successor or Names.Leaving;

    /// <summary>Whether it is there to stay.</summary>
    public static bool IsLiving(this V1Pod pod) => !pod.IsTerminating() && !pod.IsTerminal();

    /// <summary>Where it is, as it stands in an address: IPv6 in brackets.</summary>
    public static string Host(this V1Pod pod) => pod.Status.PodIP.Contains(':', StringComparison.Ordinal) ? $"[{pod.Status.PodIP}]" : pod.Status.PodIP;

    public static string? Label(this V1ObjectMeta metadata, string name) =>
        metadata.Labels is not null && metadata.Labels.TryGetValue(name, out var value) ? value : null;

    public static string? Annotation(this V1ObjectMeta metadata, string name) =>
        metadata.Annotations is not null && metadata.Annotations.TryGetValue(name, out var value) ? value : null;

    /// <summary>How our container ended, of a pod that has ended; or one before it that has failed, so that ours never began.</summary>
    public static V1ContainerStateTerminated? Ended(this V1Pod pod) =>
        pod.OwnState()?.Terminated ?? (pod.Status?.InitContainerStatuses ?? []).Select(s => s.State?.Terminated).FirstOrDefault(t => t is { ExitCode: not 0 });

    /// <summary>The image of ours that the pod waits for because it cannot be had; null when it has all.</summary>
    public static string? MissingImage(this V1Pod pod) =>
        pod.IsLiving() ? pod.Waiting().FirstOrDefault(w => ImageTroubles.Contains(w.State.Reason) && w.Status.Name is Names.Compute or Names.Agent).Image : null;

    /// <summary>One of our containers in a pod that exists. A service mesh may have put its own first.</summary>
    public static V1Container Container(this V1Pod pod, string name) => pod.Spec.Containers.First(c => c.Name == name);

    /// <summary>When our container started; null while it does not run.</summary>
    public static DateTime? RunsSince(this V1Pod pod) => pod.OwnState()?.Running?.StartedAt;

    private static V1ContainerState? OwnState(this V1Pod pod) =>
        pod.Status?.ContainerStatuses?.FirstOrDefault(s => s.Name is Names.Compute or Names.Storage or Names.Restore or Names.Gateway)?.State;

    private static IEnumerable<(V1ContainerStateWaiting State, string Image, V1ContainerStatus Status)> Waiting(this V1Pod pod) =>
        (pod.Status?.InitContainerStatuses ?? []).Concat(pod.Status?.ContainerStatuses ?? []).Where(s => s.State?.Waiting?.Reason is not null)
            .Select(s => (s.State.Waiting, (pod.Spec?.InitContainers ?? []).Concat(pod.Spec?.Containers ?? []).FirstOrDefault(c => c.Name == s.Name)?.Image ?? s.Image, s));

    /// <summary>Why the pod cannot start, if something needs a look: reason in one word, and a sentence. Null when nothing does.</summary>
    public static (string Reason, string Message)? Trouble(this V1Pod pod)
    {
        if (pod.IsTerminating() || pod.IsTerminal())
        {
            return null;
        }

        if (pod is TenantPod { Stored: { Status.Message: { } said } claim })
        {
            return (TenantPlan.Unserved, $"{claim.Name()} in StoragePool {claim.Spec.Pool}: {said}");
        }

        var scheduled = pod.Status?.Conditions?.FirstOrDefault(c => c is { Type: "PodScheduled", Status: "False", Reason: "Unschedulable" });
        if (scheduled is not null)
        {
            return ("Unschedulable", $"Pod {pod.Metadata.Name} cannot be scheduled: {scheduled.Message}");
        }

        foreach (var (waiting, image, container) in pod.Waiting())
        {
            if (ImageTroubles.Contains(waiting.Reason))
            {
                return ("ImagePullFailed", $"Pod {pod.Metadata.Name} cannot pull its image {image}: {waiting.Message ?? waiting.Reason}");
            }

            if (ConfigTroubles.Contains(waiting.Reason))
            {
                return ("ContainerNotCreated", $"Pod {pod.Metadata.Name} cannot create its container: {waiting.Message ?? waiting.Reason}");
            }

            if (waiting.Reason == "CrashLoopBackOff")
            {
                var last = container.LastState?.Terminated;
                return ("CrashLoop", $"Pod {pod.Metadata.Name} is crash-looping, last with exit status {last?.ExitCode}"
                    + (last?.Reason == "OOMKilled" ? " (OOMKilled): raise the memory limit in the spec" : ": see its log"));
            }
        }

        return null;
    }

    public static bool IsReady(this V1Node node) => node.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true;
}
