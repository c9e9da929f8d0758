using k8s;

namespace Redoubt.EndToEnd.Failover;

/// <summary>Kubernetes' opinion of its nodes.</summary>
internal static class Nodes
{
    /// <summary>The names of those whose Ready condition is true.</summary>
    public static async Task<IReadOnlyList<string>> ReadyNodesAsync(this Target target) =>
    [
        .. (await target.Client.CoreV1.ListNodeAsync()).Items
            .Where(node => node.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true)
            .Select(node => node.Metadata.Name),
    ];
}
