using System.Collections.Concurrent;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.Web;

/// <summary>
/// Finds the zones of the nodes that a cluster's pods are on. Few users may read nodes, so the status and the pods are used first, and each
/// remaining node is requested only once.
/// </summary>
internal sealed class NodeZones(ClusterApi api, CancellationToken end)
{
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, string?> _zones = new();

    /// <returns>The zone of each node, by name. It is null or missing where it cannot be found out.</returns>
    public async Task<IReadOnlyDictionary<string, string?>> OfAsync(DatabaseCluster cluster, IList<V1Pod> pods)
    {
        string key = cluster.Spec.Storage.TopologyKey;
        var known = (cluster.Status?.Segments ?? []).Select(segment => (segment.Node, segment.Zone))
            .Concat(pods.Select(pod => ((string?)pod.Spec.NodeName, (string?)pod.GetLabel(key))));
        foreach (var (node, zone) in known)
        {
            if (node is not null && zone is not null)
            {
                _zones[node] = zone;
            }
        }

        using var deadline = new Deadline(RequestLimit, end);
        var unknown = pods.Select(pod => pod.Spec.NodeName).OfType<string>().Distinct().Where(node => !_zones.ContainsKey(node));
        await Task.WhenAll(unknown.Select(async node =>
        {
            try
            {
                _zones.TryAdd(node, (await api.Until(deadline).NodeAsync(node)).GetLabel(key));
            }
            catch (ApiException e) when (!e.IsTransient)
            {
                _zones.TryAdd(node, null);
            }
            catch (ApiException)
            {
                // The next call asks again.
            }
        }));
        return _zones;
    }
}
