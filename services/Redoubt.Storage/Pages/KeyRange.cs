using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>The page keys from <paramref name="First"/> up to, and not including, <paramref name="End"/>.</summary>
internal readonly record struct KeyRange(PageKey First, PageKey End)
{
    public const int EncodedLength = 2 * PageKey.EncodedLength;

    public static KeyRange All => new(default, After(new RelFileLocator(uint.MaxValue, uint.MaxValue, uint.MaxValue)));

    /// <summary>The pages of all SLRUs. They come before those of relations.</summary>
    public static KeyRange Slrus => Of(default(RelFileLocator));

    public bool IsEmpty => First.CompareTo(End) >= 0;

    /// <summary>Returns the lowest key above a given one.</summary>
    public static PageKey Next(in PageKey key) =>
        key.Block < uint.MaxValue ? key with { Block = key.Block + 1 } : key with { Fork = key.Fork + 1, Block = 0 };

    public static KeyRange Of(in RelFileLocator rel) => new(new PageKey(rel, Fork.Main, 0), After(rel));

    /// <summary>All relations of a database in one tablespace.</summary>
    public static KeyRange Of(DatabaseId database) =>
        new(new PageKey(new RelFileLocator(database, 0), Fork.Main, 0), After(new RelFileLocator(database, uint.MaxValue)));

    /// <summary>So many blocks of a fork, or all that follow. No page has the last block number (<c>InvalidBlockNumber</c>).</summary>
    public static KeyRange From(in PageKey first, uint blocks = uint.MaxValue) =>
        new(first, first with { Block = first.Block + Math.Min(blocks, uint.MaxValue - first.Block) });

    public static KeyRange Read(ReadOnlySpan<byte> from) => new(PageKey.Read(from), PageKey.Read(from[PageKey.EncodedLength..]));

    public void Write(Span<byte> to)
    {
        First.Write(to);
        End.Write(to[PageKey.EncodedLength..]);
    }

    public bool Contains(in PageKey key) => First.CompareTo(key) <= 0 && key.CompareTo(End) < 0;

    public KeyRange NotBelow(in PageKey key) => First.CompareTo(key) < 0 ? this with { First = key } : this;

    public KeyRange Below(in PageKey key) => key.CompareTo(End) < 0 ? this with { End = key } : this;

    /// <summary>Returns the part of the range above a key, or the whole range for null.</summary>
    public KeyRange Past(PageKey? key) => key is { } last ? NotBelow(Next(last)) : this;

    private static PageKey After(in RelFileLocator rel) => new(rel, (Fork)byte.MaxValue, uint.MaxValue);
}
