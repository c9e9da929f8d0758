using System.Text.Json.Nodes;
using k8s;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Runs the test restores of <c>spec.objectStore.verify</c> and writes <c>status.verify</c>. It is a loop of its own, so that nothing
/// that goes wrong with a scratch cluster delays or degrades its source.
/// </summary>
public sealed class VerifyController(
    OperatorOptions options, KubeApi api, ObjectCaches caches, EventRecorder events, VerifyMetrics metrics, TimeProvider time, ILogger log)
{
    /// <summary>The field manager that owns <c>status.verify</c>. <see cref="StatusWriter"/> applies the rest under another name.</summary>
    private const string FieldManager = KubeApi.FieldManager + "-verify";

    private static readonly TimeSpan RunningPeriod = TimeSpan.FromSeconds(10);
    private readonly WorkQueue<ObjectKey> _queue = new(time, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));

    public Task RunAsync(CancellationToken cancel)
    {
        caches.Clusters.Changed += Enqueue;
        foreach (var cluster in caches.Clusters.All)
        {
            Enqueue(null, cluster);
        }

        return new QueueWorker(_queue, new Repeats(time), ReconcileAsync, (key, error, times) => Log.VerifyFailed(log, key, error, times))
            .RunAsync(cancel);
    }

    private static bool IsVerified(DatabaseCluster? cluster) =>
        cluster is { Spec.ObjectStore.Verify: not null } or { Status.Verify: not null };

    /// <summary>The parts of a cluster on which a plan depends. The rest of its status may change every few seconds.</summary>
    private static (long?, DateTime?, bool, VerifyStatus?) Facts(DatabaseCluster? cluster) =>
        (cluster?.Metadata.Generation, cluster?.Metadata.DeletionTimestamp, cluster?.Status?.Archive?.Lsn is null, cluster?.Status?.Verify);

    private void Enqueue(DatabaseCluster? old, DatabaseCluster? now)
    {
        var cluster = (now ?? old)!;
        if (ScratchClusterBuilder.SourceOf(cluster) is { } source)
        {
            _queue.Add(new ObjectKey(cluster.Metadata.NamespaceProperty, source));
        }

        if ((IsVerified(old) || IsVerified(now)) && Facts(old) != Facts(now))
        {
            _queue.Add(ObjectKey.Of(cluster));
        }
    }

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        if (options.ExcludeNamespaces.Contains(key.Namespace))
        {
            return null;
        }

        var view = await ObserveAsync(key, cancel);
        var source = view.Source;
        if (source is not null && (caches.Clusters.Get(key) is null || OperatorClaim.OfAnother(source, options.Name, view.Now) is not null))
        {
            metrics.Set(key, null, TimeSpan.Zero);
            return OperatorClaim.Renewal;
        }

        var plan = VerifyPlan.Of(view);
        await ReportAsync(key, source, source?.Status?.Verify, plan, cancel);
        if (plan.Create && await TryCreateAsync(source!, view.Now, cancel) is { } refusal)
        {
            var starting = plan.Status;
            plan = VerifyPlan.Of(view with { Refusal = refusal });
            await ReportAsync(key, source, starting, plan, cancel);
        }

        if (plan.Delete is { } scratch)
        {
            await api.DeleteAsync(ResourceType.DatabaseClusters, ObjectKey.Of(scratch), scratch.Metadata.Uid, null, cancel);
        }

        return plan.Status switch
        {
            { StartTime: not null } => RunningPeriod,
            { Phase: VerifyPhases.Scheduled, NextTime: { } next } =>
                Durations.Min(next - time.GetUtcNow().UtcDateTime, OperatorClaim.Renewal),
            _ => null,
        };
    }

    /// <summary>Clusters are read from the API server: a cache that lags behind this loop's own writes would repeat a step.</summary>
    private async Task<VerifyView> ObserveAsync(ObjectKey key, CancellationToken cancel)
    {
        var scratch = new ObjectKey(key.Namespace, ScratchClusterBuilder.NameFor(key.Name));
        var source = await api.GetAsync<DatabaseCluster>(key, cancel);
        var namesake = await api.GetAsync<DatabaseCluster>(scratch, cancel);
        return new VerifyView(source, namesake, DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds()))
        {
            Parts =
            [
                .. caches.Claims.OwnedBy(scratch).Select(claim => claim.Metadata),
                .. caches.Secrets.OwnedBy(scratch).Select(secret => secret.Metadata),
                .. caches.Pods.OwnedBy(scratch).Select(pod => pod.Metadata),
            ],
        };
    }

    private async Task ReportAsync(ObjectKey key, DatabaseCluster? source, VerifyStatus? before, VerifyPlan plan, CancellationToken cancel)
    {
        if (source is { Metadata.DeletionTimestamp: null } && plan.Status != before)
        {
            var status = plan.Status is null ? [] : new JsonObject { ["verify"] = JsonNode.Parse(KubernetesJson.Serialize(plan.Status)) };
            await api.ApplyAsync<DatabaseCluster>(key, new JsonObject { ["status"] = status }, "status", FieldManager, cancel);
        }

        metrics.Set(key, plan.Status, source is null ? TimeSpan.Zero : VerifyPlan.TimeoutOf(source));
        if (plan.Event is { } planned)
        {
            await events.RecordAsync(source!, planned, cancel);
        }
    }

    /// <returns>The API server's reason when it refuses for good; null when the scratch cluster is created.</returns>
    private async Task<string?> TryCreateAsync(DatabaseCluster source, DateTime now, CancellationToken cancel)
    {
        try
        {
            await api.CreateAsync(ScratchClusterBuilder.Build(source, options, now), cancel);
            return null;
        }
        catch (KubeApiException e) when (e.IsPermanent)
        {
            return e.Message;
        }
    }
}
