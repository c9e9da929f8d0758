using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>A pod that has an address, with the labels of its namespace.</summary>
internal sealed record Endpoint(V1Pod Pod, IDictionary<string, string>? NamespaceLabels)
{
    /// <summary>The suite and what it starts, such as Prometheus: a pod without labels in a namespace of its own.</summary>
    public static Endpoint Suite { get; } = new(
        new V1Pod
        {
            Metadata = new() { Name = "suite", NamespaceProperty = "(tests)" },
            Spec = new() { Containers = [] },
            Status = new() { PodIP = LocalCluster.Address },
        },
        null);

    public string Address => Pod.Status.PodIP;

    public override string ToString() => $"{Pod.Namespace()}/{Pod.Name()}";
}
