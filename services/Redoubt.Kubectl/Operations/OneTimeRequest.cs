using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.Operations;

/// <summary>Sends a request to a cluster with gateways as an annotation. The operator acts once on each new value.</summary>
internal static class OneTimeRequest
{
    /// <returns>The new value.</returns>
    public static async Task<string> SendAsync(ClusterApi api, DatabaseCluster cluster, string annotation)
    {
        cluster.RequireGateway();
        cluster.RequireNotPaused();
        string value = DateTime.UtcNow.ToString("O", CultureInfo.InvariantCulture);
        await api.PatchAsync(cluster.Name(), Patch(annotation, value));
        return value;
    }

    /// <summary>The merge patch that sets the annotation; null removes it.</summary>
    public static JsonObject Patch(string annotation, string? value) =>
        new() { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [annotation] = value } } };
}
