using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Adoption;

/// <summary>Brings an object's <see cref="ObjectRecord"/> up to date before a plan acts on its status.</summary>
public sealed class RecordKeeper(KubeApi api, Expectations expectations, TimeProvider time, ILogger log)
{
    private readonly Refusals _refusals = new(time);

    /// <summary>Writes the record of a cached object if it has changed, and returns the object as it is afterwards.</summary>
    /// <param name="planned">The object whose next plan waits until the cache shows the write.</param>
    /// <exception cref="KubeApiException">The write failed, and the object has no data yet, so its plan needs the record.</exception>
    public async Task<T> KeepAsync<T>(T value, Informer<T> cache, ObjectKey planned, CancellationToken cancel)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var (key, text) = (ObjectKey.Of(value), KubernetesJson.Serialize(ObjectRecord.For(value)));
        var subject = new StepSubject("annotation " + RecordAnnotation.Key, ResourceType.Of(value).Kind, key.Name);
        if (value.Metadata.DeletionTimestamp is not null || value.Metadata.Annotation(RecordAnnotation.Key) == text
            || _refusals.Stands(key, subject, text))
        {
            return value;
        }

        try
        {
            var metadata = new JsonObject
            {
                ["annotations"] = new JsonObject { [RecordAnnotation.Key] = text },
                ["resourceVersion"] = value.ResourceVersion(),
            };
            var written = await api.MergePatchAsync<T>(key, new JsonObject { ["metadata"] = metadata }, cancel);
            expectations.Expect(planned, () => cache.HasSeen(written.ResourceVersion()));
            _refusals.Remove(key, subject);
            return written;
        }
        catch (KubeApiException e) when (DurableStatus.Of(value) is not null)
        {
            // The plan goes on without the record, so that no failover is delayed. After a conflict, the newer object triggers a retry.
            if (!e.IsConflict && !e.IsNotFound)
            {
                _refusals.Add(key, subject, text, e);
                Log.Refused(log, key.ToString(), subject.ToString(), e.Message, 1);
            }

            return value;
        }
    }
}
