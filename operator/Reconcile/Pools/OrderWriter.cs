using System.Collections.Concurrent;
using Google.Protobuf;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Pools;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>Builds a tenant's order. Like a kubelet for a pod, it reads the files that the run names from its namespace.</summary>
internal sealed class OrderWriter(KubeApi api, ObjectCaches caches, TimeProvider time)
{
    /// <summary>How long a user's Secret, which is not watched, stays cached: if it exists, and if it is missing.</summary>
    private static readonly TimeSpan Refresh = TimeSpan.FromMinutes(1), Retry = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<ObjectKey, (V1Secret? Secret, DateTimeOffset Until)> _read = new();

    /// <summary>Drops the Secrets that are due to be read again.</summary>
    public void Expire() => _read.Where(each => each.Value.Until < time.GetUtcNow()).ToList().ForEach(each => _read.TryRemove(each));

    /// <summary>Builds the order. The caller sets its revision.</summary>
    /// <exception cref="InvalidDataException">A file is missing, or the pool does not allow an object store.</exception>
    public async Task<TenantOrder> WriteAsync(StoragePool pool, NodeOrder wanted, CancellationToken cancel)
    {
        var (claim, run) = (wanted.Claim!, wanted.Claim!.Spec.Run);
        var rules = new TenantPaths(
            path => path, url => PoolRules.AgainstStore(pool, url) is { } why ? throw new InvalidDataException($"the pool {why}") : url);
        var order = new TenantOrder
        {
            Id = wanted.Id,
            Run = (ulong)(run?.Id ?? 0),
            Owner = ObjectKey.Of(claim).ToString(),
            QuotaBytes = (ulong)wanted.QuotaBytes,
            ReplacedBy = wanted.ReplacedBy,
            Variables = { rules.Map(run?.Variables?.AsEnumerable() ?? []) },
        };
        foreach (var file in run?.Files ?? [])
        {
            if (await ReadAsync(claim.Namespace(), file, cancel) is { } contents)
            {
                order.Files[file.Path] = contents;
            }
            else if (!file.Optional)
            {
                throw new InvalidDataException($"it waits for {file.Key} of {file.Secret ?? file.ConfigMap}");
            }
        }

        if (order.Variables.TryGetValue(Variables.RestoreFile, out string? path) && order.Files.TryGetValue(path, out var restore))
        {
            _ = rules.Map(RestoreDocument.Parse(restore.Span));
        }

        return order;
    }

    /// <returns>The contents of a ConfigMap's or Secret's entry, or null if it is missing.</returns>
    public async Task<ByteString?> ReadAsync(string ns, TenantFile file, CancellationToken cancel)
    {
        if (file.Secret is null)
        {
            return caches.ConfigMaps.Get(new(ns, file.ConfigMap ?? ""))?.Data?.TryGetValue(file.Key, out string? text) == true
                ? ByteString.CopyFromUtf8(text) : null;
        }

        // Escaped, because it becomes part of a request's path.
        var key = new ObjectKey(ns, Uri.EscapeDataString(file.Secret));
        var secret = caches.Secrets.Get(key);
        if (secret is null && !_read.ContainsKey(key))
        {
            secret = await api.GetAsync<V1Secret>(key, cancel);
            _read[key] = (secret, time.GetUtcNow() + (secret is null ? Retry : Refresh));
        }

        return (secret ?? _read[key].Secret)?.Data?.TryGetValue(file.Key, out byte[]? bytes) == true ? ByteString.CopyFrom(bytes) : null;
    }
}
