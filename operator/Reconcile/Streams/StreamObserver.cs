using System.Collections.Concurrent;
using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Reconcile.Dependents;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Streams;

/// <summary>Gathers what the plan of a change stream depends on.</summary>
internal sealed class StreamObserver(OperatorServices services)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);

    /// <summary>By stream, the uid of its pod and the time since which that pod has not answered.</summary>
    private readonly ConcurrentDictionary<ObjectKey, (string Pod, DateTime Since)> _silent = new();

    /// <summary>Builds the view from the caches and a query of the stream's process. The API server is not asked.</summary>
    public async Task<StreamView> ObserveAsync(ChangeStream stream, DatabaseCluster? cluster, CancellationToken cancel)
    {
        var (key, host) = (ObjectKey.Of(stream), ObjectCaches.ClusterOf(stream));
        var caches = services.Caches;
        var view = new StreamView
        {
            Stream = stream,
            Cluster = services.WithVolume(cluster),
            Options = services.Options,
            Now = services.Now,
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
                : services.Clusters.Reports(host).GetValueOrDefault(view.Cluster?.Status?.Primary ?? "")?.Compute?.Slots;
            return view with { Report = report, FreeSlots = [.. slots?.Except(caches.Streams.All.Select(StreamIdentity.Slot)) ?? []] };
        }

        var silent = _silent.AddOrUpdate(key, (pod.Uid(), view.Now), (_, known) => known.Pod == pod.Uid() ? known : (pod.Uid(), view.Now));
        return view with { SilentSince = silent.Since };
    }

    public async Task<StreamView> WithReferencesAsync(StreamView view, CancellationToken cancel)
    {
        var (key, spec) = (ObjectKey.Of(view.Stream), view.Stream.Spec);
        var names = KafkaSecret.Of(spec).Select(s => s.Name).Distinct();
        var secrets = await Task.WhenAll(names.Select(name => services.Api.GetAsync<V1Secret>(key with { Name = name }, cancel)));
        return view with
        {
            KafkaSecrets = [.. secrets.OfType<V1Secret>()],
            Claim = spec.Folder is not { ClaimName: var claim } ? null
                : await services.Api.GetAsync<V1PersistentVolumeClaim>(key with { Name = claim }, cancel),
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
            return await services.Http.GetFromJsonAsync(address, StreamJson.Default.ChangeStreamReport, limit.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException or NotSupportedException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            return null;
        }
    }
}
