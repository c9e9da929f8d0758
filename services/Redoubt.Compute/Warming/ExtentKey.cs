using Redoubt.Wal;

namespace Redoubt.Compute.Warming;

/// <summary>Names 64 consecutive pages of a relation's main fork.</summary>
/// <param name="Number">The first page's block number, divided by <see cref="Pages"/>.</param>
internal readonly record struct ExtentKey(RelFileLocator Rel, uint Number) : IComparable<ExtentKey>
{
    /// <summary>Pages of an extent: the bits of a <see cref="ulong"/>, and one request to storage.</summary>
    public const int Pages = 64;

    /// <summary>The highest <see cref="Number"/>.</summary>
    public const uint Last = uint.MaxValue / Pages;

    public PageKey Page(int index) => new(Rel, Fork.Main, (Number * Pages) + (uint)index);

    public int CompareTo(ExtentKey other) => Page(0).CompareTo(other.Page(0));
}
