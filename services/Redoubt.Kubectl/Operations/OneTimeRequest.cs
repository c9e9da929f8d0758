using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.Operations;

/// <summary>An annotation of a cluster with gateways, each new value of which the operator acts on once.</summary>
internal static class OneTimeRequest
{
    /// <returns>The new value.</returns>
    /// <exception cref="CliException">The operator would not act on it.</exception>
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
