using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>
/// The parent's part of a branch's <see cref="PageView"/>. The view of the parent is taken only at its first use, which is safe because
/// nothing at a pin ever changes. It stays valid if the parent's store is replaced or the pin is deleted afterwards.
/// </summary>
internal sealed class ParentView(IParentPages parent, ulong? seededAt, bool scan, bool walk, FetchedPages? fetched) : IBaseView
{
    private (ParentLease Lease, PageView View)? _taken;

    public (ulong End, PgVersion Version) SharedLog => (parent.LogEnd, parent.Version);

    public BasePage Read(in PageKey key, ref PageReader? reader, Span<byte> page)
    {
        var (view, at) = Open();
        try
        {
            reader ??= new PageReader(parent.Version);
            return new BasePage(reader.Find(view, key, at, page), reader.VersionLsn, reader.StoredPacked);
        }
        catch (StoreCorruptException e)
        {
            throw e.InParent(parent, key);
        }
    }

    public BasePage? TryReadOn(in PageKey key, ref PageReader? reader, bool isThere, Span<byte> page)
    {
        var (view, at) = Open();
        reader ??= new PageReader(parent.Version);
        if (!reader.TryReadOn(view, key, at, isThere, page))
        {
            return null;
        }

        return new BasePage(reader.HasRows ? PageAnswer.Page : PageAnswer.Absent, reader.VersionLsn, reader.StoredPacked);
    }

    public bool HasVersion(in PageKey key)
    {
        var (view, at) = Open();
        try
        {
            return view.HasVersion(key, at);
        }
        catch (StoreCorruptException e)
        {
            throw e.InParent(parent, null);
        }
    }

    public PageKey? FirstPage(KeyRange range, out bool isOld)
    {
        var (view, at) = Open();
        try
        {
            return view.FirstPage(range, at, out isOld);
        }
        catch (StoreCorruptException e)
        {
            throw e.InParent(parent, null);
        }
    }

    public void Require(Partitions listed) => Open().View.Require(listed);

    public void Dispose()
    {
        if (_taken is var (lease, view))
        {
            _taken = null;
            view.Dispose();
            lease.Dispose();
        }
    }

    /// <summary>The parent's pages, and the LSN at which the branch reads them.</summary>
    /// <exception cref="SegmentNotReadyException">This copy cannot read at the pin now.</exception>
    private (PageView View, ulong At) Open()
    {
        var (lease, view) = _taken ??= Take();
        return (view, lease.At);
    }

    private (ParentLease, PageView) Take()
    {
        var lease = parent.Acquire();
        PageView? view = null;
        try
        {
            if (lease.At != (seededAt ?? lease.At))
            {
                throw new SegmentNotReadyException(NotReadyReason.NotApplied,
                    $"branch {parent.PinId} was seeded at {new Lsn(seededAt!.Value)}, but its pin here is at {new Lsn(lease.At)}");
            }

            view = new PageView(lease.Store, scan, walk, fetched);
            parent.RequireHeld(lease);
            return (lease, view.Value);
        }
        catch
        {
            view?.Dispose();
            lease.Dispose();
            throw;
        }
    }
}
