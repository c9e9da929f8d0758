namespace Redoubt.Storage.Pages.Bases;

/// <summary>The base of a branch: its parent's pages at the branch's pin.</summary>
/// <param name="Parent">The same group of the parent, in this process.</param>
/// <param name="SeededAt">The LSN of the pin that the store was seeded at; null until it is seeded.</param>
internal sealed record ParentBase(IParentPages Parent, ulong? SeededAt) : IPageBase
{
    public RemoteBase? Remote => Parent.Base.Remote;

    public IBaseView View(bool scan, bool walk, FetchedPages? fetched) => new ParentView(Parent, SeededAt, scan, walk, fetched);
}
