using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>The part of <see cref="Uninstall"/> that is about pools.</summary>
internal static class PoolUninstall
{
    /// <summary>Reports each pool. With <paramref name="forced"/>, claims it instead and removes the operator's finalizers.</summary>
    /// <returns>The number of pools.</returns>
    public static async Task<int> RunAsync(
        KubeApi api, string? watched, string? selector, IReadOnlyCollection<string> excluded, OperatorClaim? forced, TextWriter errors)
    {
        var pools = (await ListAsync<StoragePool>(api, watched, selector)).Where(pool => !excluded.Contains(pool.Namespace())).ToList();
        foreach (var pool in pools)
        {
            var key = ObjectKey.Of(pool);
            if (forced is null)
            {
                await errors.WriteLineAsync(
                    $"StoragePool {key} still exists; delete it first: kubectl -n {key.Namespace} delete dbpool {key.Name}");
                continue;
            }

            var mark = new JsonObject { ["annotations"] = new JsonObject { [Names.OperatorAnnotation] = forced.ToString() } };
            await api.PatchMetadataAsync(ResourceType.StoragePools, key, mark, CancellationToken.None);
            string own = $"{PoolNames.Label}={key.Name}";
            List<IKubernetesObject<V1ObjectMeta>> held =
            [
                pool, .. (await ListAsync<PoolClaim>(api, watched, null)).Where(claim => claim.Pool() == key),
                .. await ListAsync<V1PersistentVolumeClaim>(api, key.Namespace, own), .. await ListAsync<V1Secret>(api, key.Namespace, own),
            ];
            foreach (var part in held)
            {
                var fields = PoolDraft.Finalizers(part, isPresent: false);
                fields["metadata"]!.AsObject().Remove("resourceVersion");
                await api.PatchAsync(ResourceType.Of(part), ObjectKey.Of(part), fields, CancellationToken.None);
            }
        }

        return pools.Count;
    }

    private static async Task<IReadOnlyList<T>> ListAsync<T>(KubeApi api, string? ns, string? selector)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return (await api.ListAsync<T>(ns, selector, CancellationToken.None)).Items;
        }
        catch (KubeApiException e) when (e.IsNotFound)
        {
            return [];
        }
    }
}
