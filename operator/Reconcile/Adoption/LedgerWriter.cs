using System.Text.Json.Nodes;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Adoption;

/// <summary>Writes the annotations of a <see cref="VolumeLedger"/> to its claims.</summary>
internal static class LedgerWriter
{
    /// <summary>Sets annotations on each claim that differs; null removes one.</summary>
    /// <returns>A function that tells whether the caches show all of the writes.</returns>
    public static async Task<Func<ObjectCaches, bool>> WriteAsync(
        this VolumeLedger volume, KubeApi api, IReadOnlyDictionary<string, string?> annotations, CancellationToken cancel)
    {
        Dictionary<ResourceType, string> versions = [];
        foreach (var claim in volume.Claims)
        {
            var changed = new JsonObject(annotations.Where(a => claim.Metadata.Annotation(a.Key) != a.Value)
                .Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value)));
            try
            {
                if (changed.Count > 0)
                {
                    var patch = new JsonObject { ["annotations"] = changed };
                    var type = claim.StoredType();
                    versions[type] = (await api.PatchMetadataAsync(type, ObjectKey.Of(claim), patch, cancel)).ResourceVersion;
                }
            }
            catch (KubeApiException e) when (e.IsNotFound)
            {
                // It is gone with its data.
            }
        }

        return caches => versions.All(last => caches.HasSeen(last.Key, last.Value));
    }
}
