using System.Collections.Immutable;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>A record, and what it does to a volume that is only a map of pages, without versions, cuts or a parent.</summary>
internal sealed record PageModel(byte[] Record, Func<ImmutableDictionary<PageKey, byte[]>, ImmutableDictionary<PageKey, byte[]>> Apply)
{
    /// <summary>The page header has an LSN, which the model does not keep.</summary>
    public const int Header = 24;

    public const uint XidsPerPage = 32_768;

    public static PageModel Image(PageKey key, byte fill)
    {
        byte[] page = TestRecords.Page(fill, lower: PageRedo.PageSize);
        return new(TestRecords.FullPage(key, page), pages => pages.SetItem(key, page));
    }

    /// <summary>A change that needs the page before it.</summary>
    public static PageModel Poke(PageKey key, int offset, byte value) =>
        new(TestRecords.Generic(key, Header + offset, [value]), pages => Changed(pages, key, page => page[Header + offset] = value));

    public static PageModel Truncate(RelFileLocator rel, uint blocks) =>
        new(TestRecords.Truncate(rel, blocks), pages => Without(pages, key => key.Rel == rel && key.Block >= blocks));

    public static PageModel Drop(RelFileLocator rel, uint xid) =>
        new(TestRecords.CommitDrop(xid, rel), pages => Without(Commit(xid).Apply(pages), key => key.Rel == rel));

    public static PageModel DropDatabase(uint database) =>
        new(TestRecords.DropDatabase(database), pages => Without(pages, key => key.Rel.DbOid == database));

    public static PageModel CopyDatabase(uint database, uint source) => new(
        TestRecords.CopyDatabase(database, source),
        pages => Without(pages, key => key.Rel.DbOid == database).SetItems(pages.Where(p => p.Key.Rel.DbOid == source)
            .Select(p => KeyValuePair.Create(p.Key with { Rel = p.Key.Rel with { DbOid = database } }, p.Value))));

    public static PageModel Commit(uint xid) => new(
        TestRecords.Commit(xid),
        pages => Changed(pages, CommitLog(xid / XidsPerPage), page => page[xid % XidsPerPage / 4] |= (byte)(1 << (int)(xid % 4 * 2))));

    public static PageModel ZeroCommitLog(uint page) =>
        new(TestRecords.ZeroCommitLog(page), pages => pages.SetItem(CommitLog(page), new byte[PageRedo.PageSize]));

    /// <summary>Whole files of 32 pages go.</summary>
    public static PageModel TruncateCommitLog(uint page) =>
        new(TestRecords.TruncateCommitLog(page), pages => Without(pages, key => key.IsSlru && key.Block / 32 < page / 32));

    public static PageKey CommitLog(uint page) => PageKey.Slru(Fork.SlruXact, page);

    private static ImmutableDictionary<PageKey, byte[]> Changed(
        ImmutableDictionary<PageKey, byte[]> pages, PageKey key, Action<byte[]> change)
    {
        byte[] page = [.. pages.GetValueOrDefault(key) ?? new byte[PageRedo.PageSize]];
        change(page);
        return pages.SetItem(key, page);
    }

    private static ImmutableDictionary<PageKey, byte[]> Without(ImmutableDictionary<PageKey, byte[]> pages, Func<PageKey, bool> isGone) =>
        pages.RemoveRange(pages.Keys.Where(isGone));
}
