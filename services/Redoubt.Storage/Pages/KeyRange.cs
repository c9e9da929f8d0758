using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>The page keys from <paramref name="First"/> up to, and not including, <paramref name="End"/>.</summary>
internal readonly record struct KeyRange(PageKey First, PageKey End)
{
    /// <summary>Every page.</summary>
    public static KeyRange All => new(default, After(new RelFileLocator(uint.MaxValue, uint.MaxValue, uint.MaxValue)));

    /// <summary>All forks of a relation.</summary>
    public static KeyRange Of(in RelFileLocator rel) => new(new PageKey(rel, Fork.Main, 0), After(rel));

    /// <summary>All relations of a database in one tablespace.</summary>
    public static KeyRange Of(DatabaseId database) =>
        new(new PageKey(new RelFileLocator(database, 0), Fork.Main, 0), After(new RelFileLocator(database, uint.MaxValue)));

    /// <summary>So many blocks of a fork, or all that follow. No page has the last block number (<c>InvalidBlockNumber</c>).</summary>
    public static KeyRange From(in PageKey first, uint blocks = uint.MaxValue) =>
        new(first, first with { Block = first.Block + Math.Min(blocks, uint.MaxValue - first.Block) });

    public bool Contains(in PageKey key) => First.CompareTo(key) <= 0 && key.CompareTo(End) < 0;

    private static PageKey After(in RelFileLocator rel) => new(rel, (Fork)byte.MaxValue, uint.MaxValue);
}
