using System.Globalization;
using k8s;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Resizing;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Adds the free space and the namespaces' use to the status of a pool.</summary>
internal static class PoolSpace
{
    private const decimal Mebibyte = 1 << 20, Gibibyte = 1 << 30;

    /// <summary>Each commit changes the free space, so a figure stands while it is off by at most this share, or these bytes.</summary>
    private const decimal Tolerance = 0.02m, LeastTolerance = 128 * Mebibyte;

    /// <returns>The old status if the new one would differ from it only by a small change of the free space.</returns>
    public static StoragePoolStatus AddTo(StoragePoolStatus status, PoolDraft draft)
    {
        var members = draft.Nodes.FindAll(node => node is { LeavesBecause: null, Answer: not null });
        decimal? free = members.Count == 0 ? null : members.Sum(node => (decimal)node.FreeBytes());
        decimal? available = members.Count == 0 ? null : draft.Unpromised;
        var uses = draft.Ledger.Uses();
        status = status with { Free = Rounded(free), Available = Rounded(available), Namespaces = uses.Count == 0 ? null : uses };
        if (draft.Pool.Status is not { } old || !IsNear(old.Free, free) || !IsNear(old.Available, available))
        {
            return status;
        }

        var withOldFigures = status with { Free = old.Free, Available = old.Available };
        return KubernetesJson.Serialize(withOldFigures) == KubernetesJson.Serialize(old) ? old : status;
    }

    private static bool IsNear(string? shown, decimal? bytes) => shown is not null && bytes is { } now
        && Math.Abs(VolumeSizes.Of(shown) - now) <= Math.Max(now * Tolerance, LeastTolerance);

    /// <summary>Rounds down to a quantity that is easy to read, such as 57.3Gi. That loses less than the tolerance.</summary>
    private static string? Rounded(decimal? bytes) => bytes switch
    {
        null => null,
        < Gibibyte => string.Create(CultureInfo.InvariantCulture, $"{Math.Floor(bytes.Value / Mebibyte)}Mi"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{Math.Floor(bytes.Value * 10 / Gibibyte) / 10:0.#}Gi"),
    };
}
