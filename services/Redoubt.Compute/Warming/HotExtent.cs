using System.Numerics;

namespace Redoubt.Compute.Warming;

/// <summary>An entry of a <see cref="WorkingSet"/>.</summary>
/// <param name="Pages">A bit for each of its pages that is in use.</param>
/// <param name="Heat">The mean usage count of those pages (<see cref="UsageTracker"/>).</param>
internal readonly record struct HotExtent(ExtentKey Key, ulong Pages, byte Heat)
{
    public int Count => BitOperations.PopCount(Pages);

    /// <summary>Extents of one tier are about equally hot; the next tier is twice as hot.</summary>
    public int Tier => BitOperations.Log2(Heat);

    /// <summary>The pages to fetch: all of them if half are in use, because the others are then cheap and probably used too.</summary>
    public ulong PagesToFetch => Count >= ExtentKey.Pages / 2 ? ulong.MaxValue : Pages;
}
