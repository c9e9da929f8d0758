using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile.Pools;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// What the chart runs before it is uninstalled: <c>uninstall</c> fails while there are clusters or pools, <c>uninstall --force</c> takes the operator's
/// finalizer off them, so that they can be deleted without it.
/// </summary>
public static class Uninstall
{
    /// <summary>How long the operator, which still runs, is kept off the clusters; the next one takes them up after that.</summary>
    private static readonly TimeSpan HoldOff = TimeSpan.FromMinutes(2);

    /// <returns>Exit status: 0 done, 1 there are clusters, 2 the call or the environment is wrong.</returns>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, TextWriter output, TextWriter errors)
    {
        if (arguments is not ([] or ["--force"]))
        {
            await errors.WriteLineAsync("uninstall takes no argument but --force.");
            return 2;
        }

        try
        {
            using var client = new Kubernetes(KubernetesClientConfiguration.BuildDefaultConfig());
            var excluded = (Environment.GetEnvironmentVariable("REDOUBT_EXCLUDE_NAMESPACES") ?? "").Split(',', StringSplitOptions.TrimEntries);
            return await RunAsync(
                new KubeApi(client), Environment.GetEnvironmentVariable("REDOUBT_WATCH_NAMESPACE") is { Length: > 0 } ns ? ns : null, excluded, arguments.Count > 0, output, errors,
                Environment.GetEnvironmentVariable("REDOUBT_CLUSTER_SELECTOR"));
        }
        catch (Exception e) when (e is KubeApiException or HttpRequestException or k8s.Exceptions.KubeConfigException)
        {
            await errors.WriteLineAsync($"The clusters cannot be listed: {e.Message}");
            return 2;
        }
    }

    public static async Task<int> RunAsync(
        KubeApi api, string? watchNamespace, IReadOnlyCollection<string> excluded, bool force, TextWriter output, TextWriter errors, string? selector = null)
    {
        IReadOnlyList<DatabaseCluster> clusters;
        try
        {
            clusters = [.. (await api.ListAsync<DatabaseCluster>(watchNamespace, selector, CancellationToken.None)).Items.Where(c => !excluded.Contains(c.Metadata.NamespaceProperty))];
        }
        catch (KubeApiException e) when (e.IsNotFound)
        {
            clusters = []; // the kind is gone already, and all clusters with it
        }

        var claim = new OperatorClaim(OperatorClaim.Uninstalled, DateTime.UtcNow - OperatorClaim.Life + HoldOff);
        foreach (var cluster in clusters)
        {
            var key = ObjectKey.Of(cluster);
            if (!force)
            {
                await errors.WriteLineAsync($"DatabaseCluster {key} still exists; delete it first: kubectl -n {key.Namespace} delete dbc {key.Name}");
                continue;
            }

            var finalizers = new JsonArray([.. (cluster.Metadata.Finalizers ?? []).Where(f => f != Names.Finalizer).Select(f => (JsonNode)f)]);
            await api.MergePatchAsync<DatabaseCluster>(
                key,
                new JsonObject { ["metadata"] = new JsonObject { ["finalizers"] = finalizers, ["annotations"] = new JsonObject { [Names.OperatorAnnotation] = claim.ToString() } } },
                CancellationToken.None);
            await output.WriteLineAsync($"DatabaseCluster {key} keeps running without an operator; deleting it leaves its volumes.");
        }

        if (force)
        {
            var keys = clusters.Select(ObjectKey.Of).ToHashSet();
            await ReleaseAsync<DatabaseBranch>(api, watchNamespace, b => keys.Contains(ObjectCaches.ClusterOf(b)));
            await ReleaseAsync<DatabaseSnapshot>(api, watchNamespace, s => keys.Contains(new ObjectKey(s.Metadata.NamespaceProperty, s.Spec.Cluster)));
            await ReleaseAsync<ChangeStream>(api, watchNamespace, s => keys.Contains(ObjectCaches.ClusterOf(s)));
        }

        int pools = await PoolUninstall.RunAsync(api, watchNamespace, selector, excluded, force ? claim : null, errors);
        if (clusters.Count + pools > 0 && !force)
        {
            await errors.WriteLineAsync("Or leave them running without an operator: helm rollback RELEASE REVISION (with the revision that helm list shows, because this uninstallation has failed), "
                + "helm upgrade RELEASE CHART --reuse-values --set force=true, then helm uninstall RELEASE.");
            return 1;
        }

        return 0;
    }

    private static async Task ReleaseAsync<T>(KubeApi api, string? watchNamespace, Func<T, bool> isReleased)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            foreach (var value in (await api.ListAsync<T>(watchNamespace, null, CancellationToken.None)).Items.Where(isReleased))
            {
                var others = new JsonArray([.. (value.Metadata.Finalizers ?? []).Where(f => f != OwnerKind.Of(value).Finalizer).Select(f => (JsonNode)f)]);
                try
                {
                    await api.PatchMetadataAsync(ResourceType.Of<T>(), ObjectKey.Of(value), new JsonObject { ["finalizers"] = others }, CancellationToken.None);
                }
                catch (KubeApiException e) when (e.IsNotFound)
                {
                    // It was deleted meanwhile.
                }
            }
        }
        catch (KubeApiException e) when (e.IsNotFound)
        {
            // The kind is not installed.
        }
    }
}
