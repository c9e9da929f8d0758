using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Checks that DNS serves names that only an EndpointSlice has, as pooled copies need; kube-dns does not. It publishes a test name for the
/// cluster that is about to enter a pool, and looks it up. One success holds for all clusters.
/// </summary>
/// <param name="lookUp">Resolves a name. Null if the operator runs outside Kubernetes, where no check is possible.</param>
public sealed class DnsCheck(KubeApi api, DnsLookup? lookUp, TimeProvider time, CancellationToken stop)
{
    /// <summary>The test name and its address, which is reserved for documentation (RFC 5737). Nothing connects to it.</summary>
    private const string Host = "dns-check", Address = "192.0.2.1";

    /// <summary>The timeout is long because a DNS server may cache for 30 s that a name was unknown.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90), Pause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ObjectKey, bool> _running = new(), _failed = new();
    private volatile bool _isProven;

    /// <summary>Raised with the cluster whose check has ended.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>The answer for <see cref="ClusterSnapshot.ResolvesPooledCopies"/>. Starts a check if one is due.</summary>
    public bool? Resolves(DatabaseCluster cluster)
    {
        var key = ObjectKey.Of(cluster);
        if (_isProven || lookUp is null
            || cluster is not { Metadata.DeletionTimestamp: null, Spec.Storage.Pool: not null, Status: null or { StoragePool: null } })
        {
            _failed.TryRemove(key, out _);
            return true;
        }

        if (_running.TryAdd(key, true))
        {
            _ = Task.Run(() => RunAsync(cluster), CancellationToken.None);
        }

        return _failed.ContainsKey(key) ? false : null;
    }

    private async Task RunAsync(DatabaseCluster cluster)
    {
        var key = ObjectKey.Of(cluster);
        var slice = TenantRoutes.Slice(
            cluster, $"{key.Name}-{Host}", "IPv4", [new() { Hostname = Host, Addresses = [Address], Conditions = new() { Ready = true } }]);
        try
        {
            // The pause lets the cluster's plan create the Service. It also paces a check that the API server refuses.
            await Task.Delay(Pause, time, stop);
            await api.ApplyAsync(slice, stop);
            var end = time.GetUtcNow() + Timeout;
            while (!_isProven && time.GetUtcNow() < end)
            {
                await Task.Delay(Pause, time, stop);
                await LookUpAsync($"{Host}.{Names.StorageService(key.Name)}.{key.Namespace}.svc");
            }

            _failed[key] = true;
            await api.DeleteAsync(ResourceType.EndpointSlices, ObjectKey.Of(slice), null, null, stop);
        }
        catch (Exception e) when (e is KubeApiException or HttpRequestException or IOException or OperationCanceledException)
        {
            // The next plan starts another check. An EndpointSlice that is left goes with its cluster.
            _failed[key] = true;
        }
        finally
        {
            _running.TryRemove(key, out _);
            Changed?.Invoke(key);
        }
    }

    private async Task LookUpAsync(string host)
    {
        try
        {
            if ((await lookUp!(host, stop)).Contains(IPAddress.Parse(Address)))
            {
                _isProven = true;
            }
        }
        catch (SocketException)
        {
            // The name is not published yet, or never will be.
        }
    }
}
