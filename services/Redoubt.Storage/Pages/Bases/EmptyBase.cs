using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>The base of a root whose store has all of its pages. Only here is a page without rows known to be absent.</summary>
internal sealed class EmptyBase : IPageBase, IBaseView
{
    public static readonly EmptyBase Instance = new();

    public RemoteBase? Remote => null;

    public IBaseView View(bool scan, bool walk, FetchedPages? fetched) => this;

    public BasePage Read(in PageKey key, ref PageReader? reader, Span<byte> page) => default;

    public bool HasVersion(in PageKey key) => false;

    public PageKey? FirstPage(KeyRange range, out bool isOld)
    {
        isOld = false;
        return null;
    }

    public void Require(Partitions listed)
    {
    }

    public void Dispose()
    {
    }
}
