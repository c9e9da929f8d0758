using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Streams;

/// <summary>Gathers what the plan of a change stream depends on.</summary>
internal sealed class StreamObserver(
    OperatorOptions options, KubeApi api, ObjectCaches caches, DataPlaneMonitor monitor, HttpClient http, TimeProvider time)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);

    /// <summary>By stream: the uid of its pod, and since when that does not answer.</summary>
    private readonly ConcurrentDictionary<ObjectKey, (string Pod, DateTime Since)> _silent = new();

    /// <summary>Whether another operator has its cluster. With a selector, the cache cannot tell that from one that is gone.</summary>
    public async Task<bool> IsForeignAsync(ChangeStream stream, CancellationToken cancel)
    {
        var key = ObjectCaches.ClusterOf(stream);
        return options.ExcludeNamespaces.Contains(key.Namespace) || (caches.Clusters.Get(key) is { } cluster
            ? OperatorClaim.OfAnother(cluster, options.Name, time.GetUtcNow().UtcDateTime) is not null
            : options.ClusterSelector is not null && await api.GetMetadataAsync(ResourceType.DatabaseClusters, key, cancel) is not null);
    }

    /// <summary>From the caches and the stream's process; the API server is not asked.</summary>
    public async Task<StreamView> ObserveAsync(ChangeStream stream, CancellationToken cancel)
    {
        var (key, host) = (ObjectKey.Of(stream), ObjectCaches.ClusterOf(stream));
        var view = new StreamView
        {
            Stream = stream,

            // With the protection groups that its volume has, whatever the spec asks for.
            Cluster = caches.Clusters.Get(host) is { } cluster
                ? VolumeView.WithVolume(cluster, cluster.Status?.VolumeId, caches.Claims.OwnedBy(host), options) : null,
            Options = options,
            Now = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds()),
            Neighbours = [.. caches.Streams.All.Where(s => s.Namespace() == key.Namespace).OrderBy(s => s.Name(), StringComparer.Ordinal)],
            Pods = caches.Pods.OwnedBy(ObjectCaches.StreamPartsKey(key)),
            ClusterSecrets = caches.Secrets.OwnedBy(host),
            Nodes = [.. caches.Nodes.All],
        };
        if (view.Current is not { Status: { Phase: "Running", PodIP.Length: > 0 } } pod)
        {
            return view;
        }

        if (await AskAsync(pod, cancel) is { State: not null } report && report.Name == key.Name)
        {
            Forget(key);
            var slots = report.DestinationOwner is null ? null
                : monitor.Reports(host).GetValueOrDefault(view.Cluster?.Status?.Primary ?? "")?.Compute?.Slots;
            return view with { Report = report, FreeSlots = [.. slots?.Except(caches.Streams.All.Select(StreamIdentity.Slot)) ?? []] };
        }

        var silent = _silent.AddOrUpdate(key, (pod.Uid(), view.Now), (_, known) => known.Pod == pod.Uid() ? known : (pod.Uid(), view.Now));
        return view with { SilentSince = silent.Since };
    }

    /// <summary>Adds the user's Secrets and claim.</summary>
    public async Task<StreamView> WithReferencesAsync(StreamView view, CancellationToken cancel)
    {
        var (key, spec) = (ObjectKey.Of(view.Stream), view.Stream.Spec);
        var secrets = await Task.WhenAll(
            KafkaSecret.Of(spec).Select(s => s.Name).Distinct().Select(name => api.GetAsync<V1Secret>(key with { Name = name }, cancel)));
        return view with
        {
            KafkaSecrets = [.. secrets.OfType<V1Secret>()],
            Claim = spec.Folder is not { ClaimName: var claim } ? null
                : await api.GetAsync<V1PersistentVolumeClaim>(key with { Name = claim }, cancel),
        };
    }

    public void Forget(ObjectKey stream) => _silent.TryRemove(stream, out _);

    private async Task<ChangeStreamReport?> AskAsync(V1Pod pod, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(AnswerLimit);
        try
        {
            var address = new Uri($"http://{pod.Host()}:{Ports.StreamHttp}/status");
            return await http.GetFromJsonAsync(address, StreamJson.Default.ChangeStreamReport, limit.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException or NotSupportedException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            return null;
        }
    }
}
