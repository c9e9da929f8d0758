using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// The parent's part of a branch's <see cref="PageView"/>. It is taken at its first use, since nothing at a pin ever changes. It stays
/// good when the parent's store is replaced or the pin is deleted afterwards.
/// </summary>
internal sealed class ParentView(IParentPages parent, ulong? seededAt, bool scan, bool walk) : IDisposable
{
    private (ParentLease Lease, PageView View)? _taken;

    /// <inheritdoc cref="IParentPages.Version"/>
    public PgVersion Version => parent.Version;

    /// <inheritdoc cref="IParentPages.LogEnd"/>
    public ulong LogEnd => parent.LogEnd;

    /// <summary>The parent's pages, and the LSN at which the branch reads them.</summary>
    /// <exception cref="SegmentNotReadyException">This copy cannot read at the pin now.</exception>
    public (PageView View, ulong At) Open()
    {
        var (lease, view) = _taken ??= Take();
        return (view, lease.At);
    }

    /// <inheritdoc cref="StoreCorruptException.InParent"/>
    public StoreCorruptException Blame(PageKey? key, StoreCorruptException error) => error.InParent(parent, key);

    public void Dispose()
    {
        if (_taken is var (lease, view))
        {
            _taken = null;
            view.Dispose();
            lease.Dispose();
        }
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

            view = new PageView(lease.Store, scan, walk);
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
