using System.Text.Json.Nodes;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Adoption;

/// <summary>Writes a <see cref="VolumeLedger"/>.</summary>
internal static class LedgerWriter
{
    /// <summary>Sets annotations on each claim that differs; null removes one.</summary>
    /// <returns>The version of the last write; null: there was none.</returns>
    public static async Task<string?> WriteAsync(
        this VolumeLedger volume, KubeApi api, IReadOnlyDictionary<string, string?> annotations, CancellationToken cancel)
    {
        string? version = null;
        foreach (var claim in volume.Claims)
        {
            var changed = new JsonObject(annotations.Where(a => claim.Metadata.Annotation(a.Key) != a.Value)
                .Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value)));
            try
            {
                if (changed.Count > 0)
                {
                    var patch = new JsonObject { ["annotations"] = changed };
                    version = (await api.PatchMetadataAsync(ResourceType.Claims, ObjectKey.Of(claim), patch, cancel)).ResourceVersion;
                }
            }
            catch (KubeApiException e) when (e.IsNotFound)
            {
                // It is gone with its data.
            }
        }

        return version;
    }
}
