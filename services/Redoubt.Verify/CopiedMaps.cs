using Redoubt.Local.Verify.Pages;
using Redoubt.Wal;

namespace Redoubt.Verify;

/// <summary>
/// The pages of visibility maps and BRIN range maps whose contents a stock server's WAL lacks. <c>CREATE DATABASE</c> with the strategy
/// <c>wal_log</c> logs every page without the bytes between <c>pd_lower</c> and <c>pd_upper</c>, where these maps keep all they have.
/// </summary>
internal sealed class CopiedMaps
{
    private const int RangeMapEntry = 6; // ItemPointerData

    private readonly HashSet<PageKey> _pages = [];

    /// <summary>Records whether a page that a change has just restored from its image is such a page.</summary>
    public void Restored(in BlockChange change, ReadOnlySpan<byte> page)
    {
        if (change.HoleLength > 0 && (change.Key.Fork == Fork.VisibilityMap || IndexMasks.IsBrinRangeMap(page)))
        {
            _pages.Add(change.Key);
        }
        else
        {
            _pages.Remove(change.Key);
        }
    }

    public void Truncate(RelFileLocator rel, Fork fork, uint blocks) =>
        _pages.RemoveWhere(key => key.Rel == rel && key.Fork == fork && key.Block >= blocks);

    /// <summary>A database that is copied by files lacks the same contents as its template.</summary>
    public void CopyDatabase(DatabaseId database, DatabaseId template) => _pages.UnionWith(
    [
        .. _pages.Where(key => key.Rel.Database == template)
            .Select(key => key with { Rel = new RelFileLocator(database, key.Rel.RelNumber) }),
    ]);

    /// <summary>Whether this is such a page, and the server's version differs only in bits or entries that are zero after redo.</summary>
    public bool Explains(in PageKey key, ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs)
    {
        if (!_pages.Contains(key) || !redone[BufferMask.FlagsAt..BufferMask.HeaderSize].SequenceEqual(
            theirs[BufferMask.FlagsAt..BufferMask.HeaderSize]))
        {
            return false;
        }

        if (key.Fork == Fork.VisibilityMap)
        {
            return HeapVisibilityBits.IsSubset(redone, theirs);
        }

        const int special = PageRedo.PageSize - 8;
        for (int at = BufferMask.HeaderSize; at < special; at += RangeMapEntry)
        {
            var entry = redone.Slice(at, RangeMapEntry);
            if (entry.ContainsAnyExcept((byte)0) && !entry.SequenceEqual(theirs.Slice(at, RangeMapEntry)))
            {
                return false;
            }
        }

        return redone[special..].SequenceEqual(theirs[special..]);
    }
}
