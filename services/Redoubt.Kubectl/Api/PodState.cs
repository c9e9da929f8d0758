using k8s.Models;

namespace Redoubt.Kubectl.Api;

/// <summary>Extension methods that read a cluster's pods for the verbs.</summary>
internal static class PodState
{
    /// <summary>Values of <see cref="Role"/>. A storage pod's role is also the name of its container.</summary>
    public const string Storage = "storage", Primary = "compute", Replica = "replica", Gateway = "gateway";

    public static string? Role(this V1Pod pod) => pod.GetLabel("redoubt.dev/role");

    public static V1PodCondition? Condition(this V1Pod pod, string type) => pod.Status?.Conditions?.FirstOrDefault(c => c.Type == type);

    public static bool IsReady(this V1Pod pod) => pod.Condition("Ready")?.Status == "True";

    public static bool IsRunning(this V1Pod pod) =>
        pod.Status?.Phase == "Running" && pod.MainContainer()?.State is null or { Running: not null };

    /// <summary>The state of Redoubt's own container. A service mesh may have put its proxy first.</summary>
    public static V1ContainerStatus? MainContainer(this V1Pod pod) =>
        pod.Status?.ContainerStatuses?.FirstOrDefault(c => c.Name is Storage or Primary or Gateway or "restore" or "reserve" or "reader");
}
