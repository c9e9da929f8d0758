using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>What tests ask of pods.</summary>
internal static class Pods
{
    /// <summary>Whether it is ready, and not on its way out.</summary>
    public static bool Serves(this V1Pod pod) => pod.Metadata.DeletionTimestamp is null && pod.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true;

    /// <summary>The port of its status and metrics.</summary>
    public static int HttpPort(this V1Pod pod) => pod.Spec.Containers[0].Ports.Single(p => p.Name == "http").ContainerPort;
}
