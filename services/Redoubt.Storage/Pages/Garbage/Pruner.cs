using Redoubt.Storage.Chain;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Garbage;

/// <summary>Removes the versions in a range of rows that no read at or above the horizon, nor at a pin below it, can need.</summary>
/// <remarks>
/// A page costs by its rows, not by the pins: only points that have rows between them and the point before are visited. Over a base, the
/// row that a chain begins with goes only for a later image, first change or cut: the base's page never shows again.
/// </remarks>
/// <param name="horizon">Where the oldest read may be. It never goes back for a store: what an earlier one needs may be gone.</param>
/// <param name="retained">Read points that must stay, ascending.</param>
/// <param name="damaged">Gets pages of which a row is damaged: what can be read of them stays, all others go on.</param>
internal sealed class Pruner(PageStore store, PgVersion version, ulong horizon, ulong settled, ulong[] retained, List<PageKey> damaged)
{
    /// <summary>A chain below the horizon that is at least so long becomes one image.</summary>
    private const int ImageAfter = 32;

    /// <summary>A table that was just loaded has had as many sizes as it has blocks.</summary>
    private const int VersionsWorthASeek = 64;

    private readonly ulong[] _points = [.. retained.AsSpan(0, FirstFrom(retained, horizon)), horizon];

    /// <summary>LSNs of the rows of one page that stay.</summary>
    private readonly List<ulong> _kept = [];
    private HashSet<ulong>? _hiding;
    private Prospects _prospects;
    private long _removedBytes;
    private RelFileLocator _heap;
    private uint _heapBlocks;

    /// <summary>How often a page was examined at a pin or at the horizon.</summary>
    public int Visits { get; private set; }

    /// <param name="range">It begins and ends at names.</param>
    /// <param name="limit">It stops at the first name after so many rows.</param>
    /// <param name="hiding">Gets the LSNs of cuts that hide a row which an earlier pin needs.</param>
    /// <exception cref="StoreCorruptException">A block of the store itself is damaged.</exception>
    public Pruned Prune(RowRange range, long limit, HashSet<ulong>? hiding = null)
    {
        // What is remembered of a heap is good for one call: it may grow.
        (_hiding, _prospects, _removedBytes, _heap, _heapBlocks) = (hiding, default, 0, default, 0);
        using var rewriting = store.Rewriting.EnterScope();
        using var batch = new WriteBatch();
        using var scan = store.NewWalk();
        var rows = new List<Row>();
        long seen = 0, removed = 0;
        for (scan.Seek(range.From); IsInRange() && seen < limit; rows.Clear())
        {
            var key = scan.GetKeySpan();
            if (StoreKeys.HasVersions(key[0]))
            {
                long replaced = ReadVersions(scan, rows, batch);
                removed += replaced + Collect(rows, batch);
                seen += replaced + rows.Count;
                NoteProspects(rows);
            }
            else
            {
                removed += key[0] is StoreKeys.FreeSpace or StoreKeys.FreeSpaceStale ? CollectFreeSpace(key, batch) : 0;
                seen++;
                scan.Next();
            }
        }

        PageStore.Check(scan);
        store.Rewrite(batch);
        var covered = IsInRange() ? range with { End = StoreKeys.NameOf(scan.GetKeySpan()).ToArray() } : range;
        return new Pruned(covered, IsInRange(), seen, removed, _removedBytes, _prospects);

        bool IsInRange() => scan.Valid() && scan.GetKeySpan().SequenceCompareTo(range.End) < 0;
    }

    /// <summary>Reads the versions of one name. Of what is no page, it deletes at once those that the next one replaces.</summary>
    /// <returns>The rows that it has deleted.</returns>
    private long ReadVersions(Iterator scan, List<Row> rows, WriteBatch batch)
    {
        rows.Add(Row.Of(scan.GetKeySpan(), scan.GetValueSpan()));
        var name = StoreKeys.NameOf(rows[0].Key);
        long replaced = 0;
        for (scan.Next(); scan.Valid() && StoreKeys.NameOf(scan.GetKeySpan()).SequenceEqual(name); scan.Next())
        {
            rows.Add(Row.Of(scan.GetKeySpan(), scan.GetValueSpan()));
            if (name[0] == StoreKeys.Page)
            {
                continue;
            }

            if (rows[^1].First <= PointOf(rows, rows.Count - 2))
            {
                replaced += Remove(rows, rows.Count - 2, rows.Count - 1, batch);
                rows.RemoveAt(rows.Count - 2);
            }
            else if (rows.Count >= VersionsWorthASeek && rows[^VersionsWorthASeek].First > horizon)
            {
                scan.Seek(RowRange.Under(name).End);
                break;
            }
        }

        return replaced;
    }

    private void NoteProspects(List<Row> rows)
    {
        // The first row of a page replaces nothing. That of anything else may say that it is gone.
        bool isPage = rows[0].Key[0] == StoreKeys.Page;
        for (int i = isPage ? 1 : 0; i < rows.Count; i++)
        {
            ulong last = rows[i].Last;
            if (last > horizon)
            {
                _prospects.AboveHorizon = _prospects.AboveHorizon.With(last);
                _prospects.Unsettled = isPage && last > settled ? _prospects.Unsettled.With(last) : _prospects.Unsettled;
            }
            else if (i > 0 && PointOf(rows, i - 1) is { } pin && pin < last)
            {
                _prospects.Pinned = _prospects.Pinned.With(new Backlog(1, pin, last - 1));
            }
        }
    }

    /// <summary>Has the range visited again when the horizon moves.</summary>
    private void Retry() => _prospects.AboveHorizon = _prospects.AboveHorizon.With(horizon + 1);

    private long Collect(List<Row> rows, WriteBatch batch)
    {
        if (rows[0].Key[0] != StoreKeys.Page)
        {
            return CollectSmall(rows, batch);
        }

        if (settled > horizon && rows.Count > 1 && rows[1].First <= settled && rows[^1].Last > horizon)
        {
            ShortenChain(rows, batch);
        }

        return CollectPage(rows, batch);
    }

    /// <summary>Current reads need images inside a history window as they do without one.</summary>
    /// <remarks>An image is never larger than the changes since the one before, so images at most double what the window stores.</remarks>
    private void ShortenChain(List<Row> rows, WriteBatch batch)
    {
        var key = PageKey.Read(rows[0].Key.AsSpan(1));
        ulong floor = store.Cuts.Floor(key, ulong.MaxValue);
        int newest = LastUpTo(rows, settled), changes = 0, bytes = 0;

        // The row that a page begins with serves as its image. Otherwise one change would have each loaded page written again.
        for (int i = newest; i >= (rows[0].IsUnread ? 1 : 0) && rows[i].First > floor; i--)
        {
            LoadValue(rows, i);
            if (rows[i].Kind != RowKind.Change)
            {
                break;
            }

            changes += rows[i].Changes;
            bytes += rows[i].Bytes;
        }

        if (changes < ImageAfter || rows[newest].Last <= horizon)
        {
            return;
        }

        try
        {
            var page = new byte[PageRedo.PageSize];
            var packed = new byte[PageRedo.PageSize];
            using var view = new PageView(store);
            if (new PageReader(version).Read(view, key, rows[newest].Last, page)
                && PackedPage.Pack(page, packed) is var length && length <= bytes)
            {
                var imageKey = new byte[StoreKeys.PageLength];
                var image = new byte[RowValue.HeaderLength + length];
                StoreKeys.WritePage(imageKey, key, rows[newest].Last, StoreKeys.AfterAll);
                RowValue.WriteImage(image, packed.AsSpan(0, length));
                batch.Put(imageKey, image);
            }
        }
        catch (SegmentNotReadyException)
        {
            // The chain begins in a base that cannot be read now.
        }
        catch (StoreCorruptException e) when (!e.IsStore)
        {
            damaged.Add(key);
        }
    }

    /// <summary>Free space has no versions: it goes with its heap, and where a heap was cut off.</summary>
    private long CollectFreeSpace(ReadOnlySpan<byte> key, WriteBatch batch)
    {
        var stripe = StoreKeys.ReadStripe(key);
        if (stripe.Rel != _heap)
        {
            _heap = stripe.Rel;
            _heapBlocks = store.ForkSize(stripe.Rel, (byte)Fork.Main, ulong.MaxValue) ?? 0;
        }

        if (stripe.First < _heapBlocks)
        {
            return 0;
        }

        batch.Delete(key.ToArray());
        return 1;
    }

    private long CollectSmall(List<Row> rows, WriteBatch batch)
    {
        long removed = 0;
        int next = 0;
        bool any = false;
        while (PointOf(rows, next) is { } point)
        {
            int newest = LastFrom(rows, point);

            // A thing that is gone, and was not there before either, needs no row to say so.
            bool gone = !any && rows[0].Key[0] switch
            {
                StoreKeys.ForkSize => store.Get(rows[newest].Key) is { } size && PageStore.DecodeSize(size) is null,
                StoreKeys.Control => false,
                _ => store.Get(rows[newest].Key) is [0, ..],
            };
            any |= !gone;
            removed += Remove(rows, next, gone ? newest + 1 : newest, batch);
            next = newest + 1;
        }

        return removed;
    }

    private long CollectPage(List<Row> rows, WriteBatch batch)
    {
        var key = PageKey.Read(rows[0].Key.AsSpan(1));
        ulong floor = store.Cuts.Floor(key, horizon);
        if (floor == 0 && (rows.Count == 1 || rows[1].First > horizon))
        {
            // The first row is needed, whatever its changes are.
            return 0;
        }

        long removed = 0;
        int next = 0;
        _kept.Clear();
        while (PointOf(rows, next) is { } point)
        {
            Visits++;
            int first = next;
            next = LastFrom(rows, point) + 1;
            int keep = CollectPageUpTo(point, key, rows, first, batch);
            removed += Remove(rows, first, keep, batch);
            for (int i = keep; i < next; i++)
            {
                _kept.Add(rows[i].First);
            }
        }

        KeepCuts(store.Cuts, key, floor);
        return removed;
    }

    /// <summary>The first point that may need a row; null: the row is above all points, or there is no such row.</summary>
    private ulong? PointOf(List<Row> rows, int row) =>
        row < rows.Count && rows[row].First <= horizon ? _points[FirstFrom(_points, rows[row].First)] : null;

    /// <summary>For each row that stays but is hidden at the horizon, keeps the cut of the first point that must not see it.</summary>
    private void KeepCuts(CutTable cuts, in PageKey key, ulong floor)
    {
        ulong hidden = 0;
        foreach (ulong lsn in _kept)
        {
            if (lsn <= hidden || lsn > floor)
            {
                continue;
            }

            int low = 0, high = _points.Length - 1;
            while (low < high)
            {
                int middle = (low + high) / 2;
                (low, high) = cuts.Floor(key, _points[middle]) < lsn ? (middle + 1, high) : (low, middle);
            }

            hidden = cuts.Floor(key, _points[low]);
            _hiding?.Add(hidden);
        }
    }

    /// <summary>Finds what a read at a point does not need of the rows from the first that no point before needs.</summary>
    /// <returns>The first row that stays.</returns>
    /// <remarks>A run that reaches beyond the point stays whole, and an image never stands in the middle of one. Rows do not
    /// overlap: what a row in a blob file holds is looked at only where its neighbours' keys do not say enough.</remarks>
    private int CollectPageUpTo(ulong point, in PageKey key, List<Row> rows, int first, WriteBatch batch)
    {
        int newest = LastUpTo(rows, point);
        if (newest < first)
        {
            return first;
        }

        ulong floor = store.Cuts.Floor(key, point);
        int hidden = Math.Max(first, floor == 0 ? 0 : LastUpTo(rows, floor) + 1);
        int start = newest;
        int changes = 0;
        for (; start >= hidden; start--)
        {
            if (start > hidden)
            {
                LoadValue(rows, start);
            }

            changes += rows[start].Changes;
            if (start == hidden || rows[start].Kind != RowKind.Change)
            {
                break;
            }
        }

        int remove = Math.Max(hidden, Math.Max(start, 0));
        if (changes >= ImageAfter)
        {
            var page = new byte[PageRedo.PageSize];
            using var view = new PageView(store);
            ulong at = rows[newest].Last;
            try
            {
                new PageReader(version).Read(view, key, at, page);
                var imageKey = new byte[StoreKeys.PageLength];
                StoreKeys.WritePage(imageKey, key, at, StoreKeys.AfterAll);
                batch.Put(imageKey, RowValue.OfImage(page));
                _kept.Add(at);
                remove = newest + 1;
            }
            catch (SegmentNotReadyException)
            {
                // The chain begins in a base that cannot be read now.
                Retry();
            }
            catch (StoreCorruptException e) when (!e.IsStore)
            {
                // What a cut hides goes all the same.
                damaged.Add(key);
                remove = hidden;
                Retry();
            }
        }

        return remove;
    }

    private int Remove(List<Row> rows, int from, int to, WriteBatch batch)
    {
        for (int i = from; i < to; i++)
        {
            batch.Delete(rows[i].Key);
            _removedBytes += rows[i].Key.Length + (rows[i].Bytes > 0 ? rows[i].Bytes : PageRedo.PageSize);
        }

        return Math.Max(0, to - from);
    }

    /// <summary>Index of the last row that ends at or below an LSN; -1: none does.</summary>
    private int LastUpTo(List<Row> rows, ulong lsn)
    {
        int i = LastFrom(rows, lsn);
        if (i >= 0)
        {
            LoadValue(rows, i);
        }

        return i >= 0 && rows[i].Last > lsn ? i - 1 : i;
    }

    /// <summary>Index of the last row that begins at or below an LSN; -1: none does.</summary>
    private static int LastFrom(List<Row> rows, ulong lsn)
    {
        int low = 0, high = rows.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = rows[middle].First <= lsn ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }

    private static int FirstFrom(ulong[] points, ulong lsn)
    {
        int at = Array.BinarySearch(points, lsn);
        return at >= 0 ? at : ~at;
    }

    private void LoadValue(List<Row> rows, int i)
    {
        if (rows[i].IsUnread)
        {
            rows[i] = Row.Of(rows[i].Key, store.Get(rows[i].Key));
        }
    }
}
