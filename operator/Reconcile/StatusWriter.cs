using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Writes the status when it says something new. LSNs move with every commit; a status that differs in nothing else is
/// written every ten seconds at most. The history window moves even without commits, and alone is written every minute at most.
/// </summary>
public sealed class StatusWriter(KubeApi api, TimeProvider time)
{
    public static readonly TimeSpan LsnPeriod = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan WindowPeriod = TimeSpan.FromMinutes(1);

    /// <summary>
    /// No cluster waits for a definition with these fields. Without the first no version can change, and the pods report the others.
    /// A definition without <c>copies</c> keeps that number in the spec.
    /// </summary>
    private static readonly string[] Dispensable = ["postgresVersion", "architecture", "survives", "copies", "storageImage"];

    /// <summary>A status that was refused is not written again before.</summary>
    private static readonly TimeSpan RefusedPause = TimeSpan.FromMinutes(2);
    private readonly ConcurrentDictionary<ObjectKey, DateTimeOffset> written = new();
    private readonly ConcurrentDictionary<ObjectKey, DateTimeOffset> owed = new();
    private readonly ConcurrentDictionary<ObjectKey, (JsonObject Status, DateTimeOffset Until)> refused = new();

    /// <returns>The new resourceVersion of the cluster, or null when nothing was written.</returns>
    public async Task<string?> WriteAsync(DatabaseCluster cluster, DatabaseClusterStatus status, CancellationToken cancel)
    {
        var key = ObjectKey.Of(cluster);
        var wanted = ToJson(status);
        var have = cluster.Status is null ? [] : ToJson(cluster.Status);
        owed.TryRemove(key, out _);
        if (JsonNode.DeepEquals(wanted, have))
        {
            return null;
        }

        var period = wanted.ContainsKey("history") && JsonNode.DeepEquals(WithoutWindow(wanted), WithoutWindow(have)) ? WindowPeriod : LsnPeriod;
        if (JsonNode.DeepEquals(WithoutLsns(wanted), WithoutLsns(have))
            && written.TryGetValue(key, out var last) && time.GetUtcNow() - last < period)
        {
            owed[key] = last + period;
            return null;
        }

        if (refused.TryGetValue(key, out var before) && JsonNode.DeepEquals(wanted, before.Status) && time.GetUtcNow() < before.Until)
        {
            return null;
        }

        try
        {
            var result = await ApplyAsync(cluster, wanted, cancel);
            written[key] = time.GetUtcNow();
            refused.TryRemove(key, out _);
            return result.ResourceVersion;
        }
        catch (KubeApiException e) when (e.IsPermanent)
        {
            refused[key] = (wanted, time.GetUtcNow() + RefusedPause);
            throw;
        }
    }

    /// <summary>How long until LSNs that were held back may be written; null: none were. They may be the last ones for long, and nothing else would bring them.</summary>
    public TimeSpan? Owes(ObjectKey cluster) => owed.TryGetValue(cluster, out var due) ? Durations.Max(due - time.GetUtcNow(), TimeSpan.FromMilliseconds(50)) : null;

    public void Forget(ObjectKey cluster)
    {
        owed.TryRemove(cluster, out _);
        written.TryRemove(cluster, out _);
        refused.TryRemove(cluster, out _);
    }

    private async Task<V1ObjectMeta> ApplyAsync(DatabaseCluster cluster, JsonObject status, CancellationToken cancel)
    {
        var body = new JsonObject { ["status"] = status.DeepClone() };
        try
        {
            var applied = await api.ApplyAsync<DatabaseCluster>(ObjectKey.Of(cluster), body.DeepClone().AsObject(), "status", cancel);
            return KubeApi.HasForeignStatus(applied.Metadata) && !JsonNode.DeepEquals(ToJson(applied.Status!), status)
                ? await ReplaceAsync(applied, status, cancel) : applied.Metadata;
        }
        catch (KubeApiException e) when (e.LacksRequiredField)
        {
            return await ReplaceAsync(cluster, status, cancel);
        }
        catch (KubeApiException e) when (Definitions.AreOldBy(e)
            && Array.Find(Dispensable, name => status.ContainsKey(name) && e.Message.Contains(name, StringComparison.Ordinal)) is { } field)
        {
            body["status"]!.AsObject().Remove(field);
            return await ApplyAsync(cluster, body["status"]!.AsObject(), cancel);
        }
    }

    private Task<V1ObjectMeta> ReplaceAsync(DatabaseCluster read, JsonObject status, CancellationToken cancel)
    {
        var whole = KubernetesJson.Deserialize<DatabaseClusterStatus>(status.ToJsonString());
        whole.Verify = read.Status?.Verify;
        return api.ReplaceStatusAsync(ResourceType.Of(read), read.Metadata, whole, cancel);
    }

    /// <summary>Without <c>verify</c>, which <see cref="VerifyController"/> writes.</summary>
    private static JsonObject ToJson(DatabaseClusterStatus status)
    {
        var json = JsonNode.Parse(KubernetesJson.Serialize(status))!.AsObject();
        json.Remove("verify");
        return json;
    }

    /// <summary>That a figure appears or goes is news.</summary>
    private static JsonObject WithoutWindow(JsonObject status)
    {
        var copy = status.DeepClone().AsObject();
        foreach (string moving in (string[])["fromTime", "fromLsn", "bytes", "maxBytes"])
        {
            if (copy["history"] is JsonObject history && history.ContainsKey(moving))
            {
                history[moving] = true;
            }
        }

        return copy;
    }

    private static JsonObject WithoutLsns(JsonObject status)
    {
        var copy = WithoutWindow(status);
        copy.Remove("vdl");
        copy.Remove("archive");
        copy["follow"]?.AsObject().Remove("lagSeconds");
        copy["peer"]?.AsObject().Remove("lagSeconds");
        copy["peer"]?.AsObject().Remove("atRiskSeconds");
        foreach (string moving in (string[])["message", "bytesCopied", "lagBytes", "secondsLeft"])
        {
            copy["import"]?.AsObject().Remove(moving);
        }

        foreach (string moving in (string[])["waiting", "pinned", "pools", "pinnedSessions", "onReplicas", "onPrimary", "reasons"])
        {
            copy["gateway"]?["pooling"]?.AsObject().Remove(moving);
            copy["gateway"]?["reads"]?.AsObject().Remove(moving);
        }

        foreach (var replica in copy["replicaPods"]?.AsArray() ?? [])
        {
            replica!.AsObject().Remove("replayLsn");
            replica.AsObject().Remove("lagBytes");
            replica.AsObject().Remove("lagMs");
        }

        foreach (var segment in copy["segments"]?.AsArray() ?? [])
        {
            segment!.AsObject().Remove("scl");
            segment.AsObject().Remove("appliedLsn");
        }

        return copy;
    }
}
