namespace Redoubt.Storage.Pages.Bases;

/// <summary>
/// The source of the pages that a store has not written itself. A chain of changes that begins with no image, first change or cut
/// continues in the base (docs/internals/page-bases.md).
/// </summary>
internal interface IPageBase
{
    /// <summary>The remote base of this store or of its root; null when all pages are on this disk.</summary>
    RemoteBase? Remote { get; }

    /// <summary>The base's part of a <see cref="PageView"/>. It is taken before the store's rows are, and does no I/O.</summary>
    IBaseView View(bool scan, bool walk, FetchedPages? fetched);
}
