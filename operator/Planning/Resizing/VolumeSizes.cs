using System.Globalization;
using k8s.Models;

namespace Redoubt.Operator.Planning.Resizing;

/// <summary>Computes volume sizes, in bytes. Growth is recorded in the claims: the spec is the user's, and a status can be lost.</summary>
internal static class VolumeSizes
{
    private const string Storage = "storage";
    private const decimal Mi = 1 << 20;
    private const decimal Gi = 1 << 30;

    public static decimal Of(string quantity) => new ResourceQuantity(quantity).ToDecimal();

    public static decimal Requested(this V1PersistentVolumeClaim claim) => claim.Spec.Resources.Requests[Storage].ToDecimal();

    /// <summary>What the provider has given, which may be more than was requested; null when it does not say.</summary>
    public static decimal? Capacity(this V1PersistentVolumeClaim claim) =>
        claim.Status?.Capacity?.TryGetValue(Storage, out var capacity) == true ? capacity.ToDecimal() : null;

    public static bool IsBound(this V1PersistentVolumeClaim claim) => claim.Status?.Phase == "Bound";

    public static string Text(decimal bytes) =>
        new ResourceQuantity(bytes, 0, bytes % Mi == 0 ? ResourceQuantity.SuffixFormat.BinarySI : ResourceQuantity.SuffixFormat.DecimalSI)
            .ToString();

    /// <summary>The size of a new claim: that of the largest copy, or of the volume whose pages it is about to get.</summary>
    public static string ForNewClaim(PlanDraft draft)
    {
        var storage = draft.Spec.Storage;
        decimal? inherited = draft.Claims.Any(IsBound) ? Largest(draft.Claims.Where(claim => !CopyClaims.Shrinks(draft, claim)))
            : Largest(draft.Snapshot.Claims.Where(
                claim => Names.StorageGeneration(draft.Name, claim.Metadata.Name) == draft.StorageGeneration - 1));
        if (inherited is null && storage.AutoGrow is { } grow && draft.Restore is { Copied: false }
            && draft.Snapshot.SourceCluster?.Status?.StorageSize is { } source)
        {
            inherited = Math.Min(Of(source), Of(grow.Limit));
        }

        return inherited > Of(storage.Size) ? Text(inherited.Value) : storage.Size;
    }

    /// <summary>One step more, in whole MiB or, from 4 GiB, in the whole GiB that providers sell.</summary>
    public static decimal Next(decimal size, string step, decimal leastStep)
    {
        decimal more = step is [.. var percent, '%'] ? size * int.Parse(percent, CultureInfo.InvariantCulture) / 100 : Of(step);
        decimal unit = size >= 4 * Gi ? Gi : Mi;
        return Math.Ceiling((size + Math.Max(more, leastStep)) / unit) * unit;
    }

    private static decimal? Largest(IEnumerable<V1PersistentVolumeClaim> claims) =>
        claims.Where(IsBound).Max(claim => (decimal?)claim.Requested());
}
