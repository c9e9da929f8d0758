using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>Does the steps of a plan for a cluster, a branch or a change stream, leaving out what is so already.</summary>
public sealed class PlanExecutor(
    KubeApi api, ObjectCaches caches, Expectations expectations, Refusals refusals, AgentOrders orders, TimeProvider time, ILogger log)
{
    /// <summary>Reason of a refusal that is our own: somebody else's object has a name that the cluster needs.</summary>
    public const string NameTaken = "NameTaken";

    /// <summary>So long an object of a kind that is not watched is taken to be as it was applied.</summary>
    private static readonly TimeSpan Unwatched = TimeSpan.FromMinutes(4);

    private readonly Repeats repeats = new(time);

    /// <summary>Hashes of pod specs that the server would take, with the cluster that asked.</summary>
    private readonly ConcurrentDictionary<string, ObjectKey> accepted = new();

    /// <summary>Hashes of pod specs that the server has said it would take, for any cluster.</summary>
    public IReadOnlySet<string> AcceptedPods => accepted.Keys.ToHashSet();

    /// <summary>By kind and name: what was applied last and the version that came of it, which no watch needs to confirm.</summary>
    private readonly ConcurrentDictionary<(ResourceType Type, ObjectKey Key), (string Hash, string Version, DateTimeOffset At)> applied = new();

    /// <summary>
    /// Does the steps; one that is refused is remembered and left for later, and those after it are done all the same: one object that cannot be
    /// must not keep a dead compute pod from being replaced.
    /// </summary>
    /// <returns>What is to be told: events of steps that were done, and about steps that the cluster gets on without.</returns>
    /// <exception cref="KubeApiException">The caches are behind (409), or the cluster could not be claimed.</exception>
    public async Task<IReadOnlyList<PlannedEvent>> DoAsync(IKubernetesObject<V1ObjectMeta> cluster, IReadOnlyList<PlanStep> steps, CancellationToken cancel)
    {
        var key = ObjectKey.Of(cluster);
        var events = new List<PlannedEvent>();
        var subjects = new HashSet<StepSubject>();
        var isPreviousDone = true;
        steps = new TenantSteps(caches.Claims.Get, caches.Pods.Get).Translate(steps);
        foreach (var (index, step) in steps.Index())
        {
            if (step.IfPreviousDone is { } condition && condition != isPreviousDone)
            {
                continue;
            }

            if (step is PlanStep.Order order)
            {
                await orders.SendAsync(key, order, cancel);
                continue;
            }

            if (step is PlanStep.ConfirmAsleep confirm)
            {
                isPreviousDone = await orders.IsAsleepAsync(confirm.Pod, cancel);
                continue;
            }

            var (subject, wish) = Identity(cluster, step);
            subjects.Add(subject);
            isPreviousDone &= step.IfPreviousDone is not null;
            if (refusals.Stands(key, subject, wish) && !IsFallbackDue(cluster, steps, index))
            {
                continue;
            }

            try
            {
                await DoStepAsync(cluster, step, cancel);
                events.AddRange(step.Told);
                refusals.Remove(key, subject);
                isPreviousDone |= step.IfPreviousDone is null;
            }
            catch (KubeApiException e)
                when (step is PlanStep.Apply { Optional: true } && (e.IsNotFound || e.IsPermanent) && e.Reason != NameTaken)
            {
                if (refusals.Add(key, subject, wish, e, isOptional: true) == 1)
                {
                    events.Add(new PlannedEvent(
                        true, "PodMonitorNotMade",
                        $"{subject} could not be created, and is tried again: {e.Message}; "
                        + "install the Prometheus operator or set spec.monitoring.podMonitor to false"));
                }
            }
            catch (KubeApiException e) when (!e.IsConflict && step is not PlanStep.SetFinalizer { Present: true, IsRenewal: false })
            {
                refusals.Add(key, subject, wish, e);
                if (repeats.IsWorthSaying($"{key}/{subject}", e.Message, out var times))
                {
                    Log.Refused(log, key.ToString(), subject.ToString(), e.Message, times);
                }
            }
        }

        refusals.Keep(key, subjects);
        return events;
    }

    /// <summary>A refused step is tried once more before its fallback is: the obstacle may have gone for both.</summary>
    private bool IsFallbackDue(IKubernetesObject<V1ObjectMeta> cluster, IReadOnlyList<PlanStep> steps, int index) =>
        steps.Skip(index + 1).TakeWhile(s => s.IfPreviousDone is not null).Where(s => s.IfPreviousDone == false)
            .Select(s => Identity(cluster, s)).Any(s => !refusals.Stands(ObjectKey.Of(cluster), s.Subject, s.Wish));

    /// <summary>What a step is about and what it asks for.</summary>
    private static (StepSubject Subject, string Wish) Identity(IKubernetesObject<V1ObjectMeta> cluster, PlanStep step)
    {
        var generation = cluster.Metadata.Generation?.ToString() ?? "";
        return step switch
        {
            // What holds a time, a key or a number that is new with every plan is no new wish: it would be tried without a pause.
            PlanStep.Apply { Object: V1Secret secret } => (StepSubject.Of(ResourceType.Secrets, secret.Metadata.Name), generation),
            PlanStep.Apply { Object: var o } => (StepSubject.Of(ResourceType.Of(o), o.Metadata.Name), generation + PodParts.Hash(KubernetesJson.Serialize(o))),
            PlanStep.Create { Object: V1Pod pod } => (StepSubject.PodsOf(pod.Role() ?? ""), generation),
            PlanStep.Create { Object: V1PersistentVolumeClaim } => (StepSubject.Of(ResourceType.Claims, Names.Storage), generation),
            PlanStep.Create { Object: var o } => (StepSubject.Of(ResourceType.Of(o), o.Metadata.Name), generation),
            PlanStep.Delete d => (StepSubject.DeletionOf(d.Type, d.Key.Name), d.Uid ?? generation),
            PlanStep.CheckPod c => (StepSubject.DryRunOf(c.Pod.Role() ?? ""), c.Pod.Metadata.Annotation(Names.SpecHashAnnotation) ?? ""),
            PlanStep.ResizePod r => (StepSubject.ResizeOf(r.Key.Name), generation),
            PlanStep.Annotate a => (new("annotation", a.Type.Kind, a.Key.Name), string.Join(',', a.Annotations.Values)),
            PlanStep.Patch p => (new("patch", p.Type.Kind, $"{p.Key.Namespace}/{p.Key.Name}"), generation),
            PlanStep.Own o => (new("owners", o.Type.Kind, o.Read.Name), generation),
            PlanStep.Disown d => (new("owners", d.Type.Kind, d.Key.Name), generation),
            PlanStep.AnnotatePod a => (new(string.Join(", ", a.Annotations.Keys), ResourceType.Pods.Kind, a.Key.Name), generation),
            PlanStep.MarkPod m when m.Labels.GetValueOrDefault(Names.RoleLabel) == Names.Compute => (StepSubject.Promotion, generation),
            PlanStep.MarkPod m => (new(string.Join(", ", m.Labels.Keys.Concat(m.Annotations.Keys)), ResourceType.Pods.Kind, m.Key.Name), generation),
            _ => (new("finalizer", ResourceType.Of(cluster).Kind, cluster.Metadata.Name), generation),
        };
    }

    private async Task DoStepAsync(IKubernetesObject<V1ObjectMeta> cluster, PlanStep step, CancellationToken cancel)
    {
        switch (step)
        {
            case PlanStep.Apply apply:
                await ApplyAsync(cluster, apply, cancel);
                break;
            case PlanStep.Create create:
                await CreateAsync(cluster, create, cancel);
                break;
            case PlanStep.Delete delete:
                await DeleteAsync(cluster, delete, cancel);
                break;
            case PlanStep.CheckPod check:
                await CheckAsync(check, cancel);
                accepted[check.Pod.Metadata.Annotation(Names.SpecHashAnnotation)!] = ObjectKey.Of(cluster);
                break;
            case PlanStep.ResizePod resize:
                var resized = await api.ResizeCpuAsync(resize.Key, Names.Compute, resize.Request, resize.Limit, cancel);
                expectations.Expect(ObjectKey.Of(cluster), () => caches.HasSeen(ResourceType.Pods, resized.ResourceVersion));
                Log.Step(log, ObjectKey.Of(cluster).ToString(), $"resized Pod {resize.Key.Name} to {resize.Request} CPU");
                break;
            case PlanStep.AnnotatePod annotate:
                await MarkAsync(cluster, annotate.Key, [], annotate.Annotations.Select(a => KeyValuePair.Create(a.Key, (string?)a.Value)), $"annotated Pod {annotate.Key.Name}: {annotate.Why}", cancel);
                break;
            case PlanStep.MarkPod mark:
                await MarkAsync(cluster, mark.Key, mark.Labels, mark.Annotations, $"marked Pod {mark.Key.Name}: {mark.Why}", cancel);
                break;
            case PlanStep.Annotate annotate:
                var annotations = new JsonObject { ["annotations"] = JsonSerializer.SerializeToNode(annotate.Annotations) };
                await PatchAsync(cluster, annotate.Type, annotate.Key, annotations, annotate.Why, cancel);
                break;
            case PlanStep.Patch patch:
                await PatchAsync(cluster, patch, cancel);
                break;
            case PlanStep.Own own:
                var owners = new JsonObject
                {
                    ["ownerReferences"] = new JsonArray(JsonNode.Parse(KubernetesJson.Serialize(Owners.Reference(cluster)))),
                    ["uid"] = own.Read.Uid,
                };
                await PatchAsync(cluster, own.Type, new ObjectKey(own.Read.NamespaceProperty, own.Read.Name), owners, own.Why, cancel);
                break;
            case PlanStep.Disown disown:
                await DisownAsync(cluster, disown, cancel);
                break;
            case PlanStep.SetFinalizer finalizer:
                await SetFinalizerAsync(cluster, finalizer, cancel);
                break;
            default:
                throw new InvalidOperationException($"Unknown step {step.GetType()}.");
        }
    }

    private async Task CheckAsync(PlanStep.CheckPod step, CancellationToken cancel)
    {
        try
        {
            await api.CheckAsync(step.Pod, cancel);
        }
        catch (KubeApiException e) when (QuotaRoom.IsEnoughWithout(step.Instead, e.Message))
        {
            // The server counted both.
        }
    }

    /// <summary>Drops what is remembered about a cluster that is gone.</summary>
    public void Forget(ObjectKey cluster)
    {
        foreach (var key in applied.Keys.Where(k => k.Key.Namespace == cluster.Namespace && k.Key.Name.StartsWith(cluster.Name, StringComparison.Ordinal)))
        {
            applied.TryRemove(key, out _);
        }

        refusals.Keep(cluster, new HashSet<StepSubject>());
        foreach (var hash in accepted.Where(a => a.Value == cluster).Select(a => a.Key).ToList())
        {
            accepted.TryRemove(hash, out _);
        }
    }

    private async Task ApplyAsync(IKubernetesObject<V1ObjectMeta> cluster, PlanStep.Apply step, CancellationToken cancel)
    {
        var value = step.Object;
        var type = ResourceType.Of(value);
        var key = ObjectKey.Of(value);
        value.ApiVersion = type.ApiVersion;
        value.Kind = type.Kind;
        var json = KubernetesJson.Serialize(value);
        var hash = PodParts.Hash(json);
        value.Metadata.Annotations ??= new Dictionary<string, string>();
        value.Metadata.Annotations[Names.SpecHashAnnotation] = hash;

        var existing = caches.Find(value);
        if (applied.TryGetValue((type, key), out var last) && last.Hash == hash
            && (ObjectCaches.Watches(type) ? existing?.Metadata.ResourceVersion == last.Version : time.GetUtcNow() < last.At + Unwatched))
        {
            return;
        }

        // The hash tells about fields that we no longer want; the comparison about fields that others have changed.
        if (existing is not null && existing.Metadata.Annotation(Names.SpecHashAnnotation) == hash && Holds(json, existing))
        {
            return;
        }

        if (existing is null || !IsOurs(cluster, existing.Metadata))
        {
            await IsOursAsync(cluster, type, key, cancel);
        }

        if (value is V1Secret && (step.Read ?? existing?.Metadata) is { } read)
        {
            // Its passwords are what was read: one that somebody has just changed must not be written over. It conflicts, and the next plan has the new one.
            value.Metadata.ResourceVersion = read.ResourceVersion;

            // An apply ignores the version when it creates. Without the UID it would bring back keys that were deleted to replace them.
            value.Metadata.Uid = read.Uid;
        }

        var written = await api.ApplyAsync(value, cancel);
        applied[(type, key)] = (hash, written.ResourceVersion, time.GetUtcNow());
        expectations.Expect(ObjectKey.Of(cluster), () => caches.HasSeen(type, written.ResourceVersion));
        Log.Step(log, ObjectKey.Of(cluster).ToString(), $"applied {type.Kind} {key.Name}");
    }

    private async Task CreateAsync(IKubernetesObject<V1ObjectMeta> cluster, PlanStep.Create step, CancellationToken cancel)
    {
        var type = ResourceType.Of(step.Object);
        var key = ObjectKey.Of(step.Object);
        try
        {
            if (step.Object is not V1Pod)
            {
                step.Object.ApiVersion = type.ApiVersion;
                step.Object.Kind = type.Kind;
                var hash = PodParts.Hash(KubernetesJson.Serialize(step.Object));
                step.Object.Metadata.Annotations ??= new Dictionary<string, string>();
                step.Object.Metadata.Annotations[Names.SpecHashAnnotation] = hash;
            }

            (step.Object as DatabaseSnapshot)?.SetAnnotation(RecordAnnotation.Key, RecordAnnotation.New);
            var written = await api.CreateAsync(step.Object, cancel);
            expectations.Expect(ObjectKey.Of(cluster), () => caches.HasSeen(type, written.ResourceVersion));
            Log.Step(log, ObjectKey.Of(cluster).ToString(), $"created {type.Kind} {key.Name}: {step.Why}");
        }
        catch (KubeApiException e) when (e.IsConflict)
        {
            // It exists, perhaps still on its way out; the cache will show it, and the next plan sees what it is.
            if (!await IsOursAsync(cluster, type, key, cancel))
            {
                throw; // gone in this moment: soon again
            }

            expectations.Expect(ObjectKey.Of(cluster), () => caches.Find(step.Object) is not null);
        }
    }

    /// <summary>Leaves alone what somebody else has made under a name that the cluster needs; the caches show only our own.</summary>
    /// <returns>Whether there is an object of ours of that name.</returns>
    /// <exception cref="KubeApiException">There is one of somebody else's.</exception>
    private async Task<bool> IsOursAsync(IKubernetesObject<V1ObjectMeta> cluster, ResourceType type, ObjectKey key, CancellationToken cancel)
    {
        var found = await api.GetMetadataAsync(type, key, cancel);
        if (found is not null && !IsOurs(cluster, found))
        {
            throw new KubeApiException(HttpStatusCode.UnprocessableEntity, NameTaken, $"{type.Kind} {key.Name} exists and {OwnerKind.Of(cluster).NameTaken}");
        }

        return found is not null;
    }

    private static bool IsOurs(IKubernetesObject<V1ObjectMeta> cluster, V1ObjectMeta found) =>
        found.Label(OwnerKind.Of(cluster).Label) == cluster.Metadata.Name || Owners.Include(found, cluster);

    private async Task DeleteAsync(IKubernetesObject<V1ObjectMeta> cluster, PlanStep.Delete step, CancellationToken cancel)
    {
        var uid = step.Uid;
        if (uid is null)
        {
            if (await api.GetMetadataAsync(step.Type, step.Key, cancel) is not { } found || !IsOurs(cluster, found))
            {
                return;
            }

            uid = found.Uid;
            applied.TryRemove((step.Type, step.Key), out _);
        }

        try
        {
            await api.DeleteAsync(step.Type, step.Key, uid, step.GraceSeconds, cancel);
        }
        catch (KubeApiException e) when (e.IsConflict)
        {
            // Another object has the name by now.
        }

        if (step.Why.Length > 0)
        {
            Log.Step(log, ObjectKey.Of(cluster).ToString(), $"deleted {step.Type.Kind} {step.Key.Name}: {step.Why}");
        }

        IMetadata<V1ObjectMeta>? Cached() => step.Type == ResourceType.Pods ? caches.Pods.Get(step.Key)
            : step.Type == ResourceType.Services ? caches.Services.Get(step.Key)
            : step.Type == ResourceType.Claims || step.Type == ResourceType.PoolClaims ? caches.Claims.Get(step.Key) : null;
        expectations.Expect(ObjectKey.Of(cluster), () => Cached() is not { } now || now.Metadata.Uid != step.Uid || now.Metadata.DeletionTimestamp is not null);
    }

    private async Task MarkAsync(
        IKubernetesObject<V1ObjectMeta> cluster, ObjectKey pod, IEnumerable<KeyValuePair<string, string?>> labels, IEnumerable<KeyValuePair<string, string?>> annotations, string done, CancellationToken cancel)
    {
        static JsonObject Map(IEnumerable<KeyValuePair<string, string?>> values) => new(values.Select(v => KeyValuePair.Create(v.Key, (JsonNode?)v.Value)));
        try
        {
            var written = await api.MergePatchAsync<V1Pod>(
                pod, new JsonObject { ["metadata"] = new JsonObject { ["labels"] = Map(labels), ["annotations"] = Map(annotations) } }, cancel);
            expectations.Expect(ObjectKey.Of(cluster), () => caches.HasSeen(ResourceType.Pods, written.Metadata.ResourceVersion));
            Log.Step(log, ObjectKey.Of(cluster).ToString(), done);
        }
        catch (KubeApiException e) when (e.IsNotFound)
        {
            // Its successor is made with the annotation.
        }
    }

    private async Task DisownAsync(IKubernetesObject<V1ObjectMeta> cluster, PlanStep.Disown step, CancellationToken cancel)
    {
        // Read anew: an earlier step of the plan may have written the object, and the version guards its other owners.
        if (await api.GetMetadataAsync(step.Type, step.Key, cancel) is { } found && Owners.Include(found, cluster))
        {
            var others = JsonNode.Parse(KubernetesJson.Serialize(found.OwnerReferences.Where(o => o.Uid != cluster.Metadata.Uid)));
            await PatchAsync(cluster, step.Type, step.Key, new JsonObject { ["ownerReferences"] = others, ["resourceVersion"] = found.ResourceVersion }, step.Why, cancel);
        }
    }

    private Task PatchAsync(IKubernetesObject<V1ObjectMeta> cluster, ResourceType type, ObjectKey key, JsonObject metadata, string why, CancellationToken cancel) =>
        PatchAsync(cluster, new PlanStep.Patch(type, key, new JsonObject { ["metadata"] = metadata }, why), cancel);

    private async Task PatchAsync(IKubernetesObject<V1ObjectMeta> cluster, PlanStep.Patch step, CancellationToken cancel)
    {
        var (type, key, fields, why) = step;
        try
        {
            var written = await api.PatchAsync(type, key, fields, cancel);
            expectations.Expect(ObjectKey.Of(cluster), () => caches.HasSeen(type, written.ResourceVersion));
            Log.Step(log, ObjectKey.Of(cluster).ToString(), $"patched {type.Kind} {key.Name}: {why}");
        }
        catch (KubeApiException e) when (e.IsNotFound || (e.IsConflict && type == ResourceType.PoolClaims))
        {
            // Deleted since the plan was made. A claim that has changed brings the next plan, and holds up no other.
        }
    }

    private async Task SetFinalizerAsync(IKubernetesObject<V1ObjectMeta> cluster, PlanStep.SetFinalizer step, CancellationToken cancel)
    {
        var present = step.Present;
        var (type, own) = (ResourceType.Of(cluster), OwnerKind.Of(cluster).Finalizer);
        var finalizers = new JsonArray();
        foreach (var other in (cluster.Metadata.Finalizers ?? []).Where(f => f != own))
        {
            finalizers.Add(other);
        }

        if (present)
        {
            finalizers.Add(own);
        }

        // The version guards the finalizers of others, which a merge patch would overwrite.
        var patch = new JsonObject
        {
            ["finalizers"] = finalizers,
            ["annotations"] = new JsonObject { [Names.OperatorAnnotation] = step.Claim },
            ["resourceVersion"] = cluster.Metadata.ResourceVersion,
        };
        try
        {
            var written = await api.PatchMetadataAsync(type, ObjectKey.Of(cluster), patch, cancel);
            expectations.Expect(ObjectKey.Of(cluster), () => caches.HasSeen(type, written.ResourceVersion));
        }
        catch (KubeApiException e) when (e.IsNotFound && !present)
        {
            // Gone already.
        }
    }

    private static bool Holds(string wantedJson, IKubernetesObject<V1ObjectMeta> existing)
    {
        using var wanted = JsonDocument.Parse(wantedJson);
        using var actual = JsonDocument.Parse(KubernetesJson.Serialize(existing));
        return JsonSubset.Holds(wanted.RootElement, actual.RootElement);
    }
}
