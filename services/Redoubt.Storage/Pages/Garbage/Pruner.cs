using Redoubt.Storage.Chain;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Garbage;

/// <summary>
/// The core of garbage collection. In a range of rows, it removes the versions that no read can need. Reads happen at or above the horizon,
/// or at a pin below it; the horizon and those pins are called points. For each point, a page keeps the chain of rows from its last image
/// on, and a long chain is replaced by a new image. <c>settled</c> is <see cref="Collector.Settled"/>.
/// </summary>
/// <remarks>
/// The cost of a page depends on its rows, not on the number of pins: a point is visited only if the page has rows since the previous
/// point. In a store with a base, a chain's first row is removed only if a later image, first change or cut replaces it, so the base's page
/// never shows through again.
/// </remarks>
/// <param name="horizon">
/// The lowest LSN at which a read may be, apart from pins. It must never go back for a store, because older versions may be gone.
/// </param>
/// <param name="retained">The LSNs of the pins, ascending.</param>
/// <param name="damaged">Receives the pages that have a damaged row. Their readable rows stay, and other pages are pruned as usual.</param>
internal sealed class Pruner(PageStore store, PgVersion version, ulong horizon, ulong settled, ulong[] retained, List<PageKey> damaged)
{
    /// <summary>A chain below the horizon with at least this many changes becomes one image.</summary>
    private const int ImageAfter = 32;

    /// <summary>
    /// After this many versions above the horizon, a seek skips the rest. A table that was just loaded has as many sizes as blocks.
    /// </summary>
    private const int VersionsWorthASeek = 64;

    private readonly ulong[] _points = [.. retained.AsSpan(0, FirstFrom(retained, horizon)), horizon];

    /// <summary>LSNs of the rows of one page that stay.</summary>
    private readonly List<ulong> _kept = [];
    private HashSet<ulong>? _hiding;
    private Prospects _prospects;
    private long _removedBytes;

    /// <summary>The relation of the last free space row, whose size is cached in <see cref="_heapBlocks"/>.</summary>
    private RelFileLocator _heap;

    private uint _heapBlocks;

    /// <summary>How often a page was examined at a pin or at the horizon.</summary>
    public int Visits { get; private set; }

    /// <param name="range">The rows to prune. Its bounds are names, which are keys without an LSN, so no page is split.</param>
    /// <param name="limit">After this many rows, it stops at the next name.</param>
    /// <param name="hiding">Receives the LSNs of the cuts that must stay, because they hide a row that an earlier pin needs.</param>
    /// <exception cref="StoreCorruptException">A block of the store itself is damaged.</exception>
    public Pruned Prune(RowRange range, long limit, HashSet<ulong>? hiding = null)
    {
        // The cached relation size is valid for one call only, because the relation may grow.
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

    /// <summary>
    /// Reads all versions of one name into <paramref name="rows"/>. Unless it is a page, a version is deleted at once if no point lies
    /// between it and the next.
    /// </summary>
    /// <returns>The number of rows that it has deleted.</returns>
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

    /// <summary>
    /// Counts the rows that may become garbage later, by what they wait for: the horizon, the settled LSN, or a pin's deletion.
    /// </summary>
    private void NoteProspects(List<Row> rows)
    {
        // The first row of a page replaces nothing, so it is skipped. Any other first row may say that its object is gone.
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

    /// <summary>Makes the range due for another visit when the horizon moves.</summary>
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

    /// <summary>
    /// Adds an image to a long chain between the horizon and the settled LSN, and deletes no row. A history window holds the horizon back,
    /// but current reads need short chains all the same.
    /// </summary>
    /// <remarks>
    /// An image is never larger than the changes since the previous one, so images at most double what the window stores.
    /// </remarks>
    private void ShortenChain(List<Row> rows, WriteBatch batch)
    {
        var key = PageKey.Read(rows[0].Key.AsSpan(1));
        ulong floor = store.Cuts.Floor(key, ulong.MaxValue);
        int newest = LastUpTo(rows, settled), changes = 0, bytes = 0;

        // A large first row is not counted, as if it were an image. Otherwise a single change would get every loaded page written again.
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

    /// <summary>Deletes a free space row if its stripe lies beyond the end of the relation. Such rows have no versions.</summary>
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

    /// <summary>Prunes the versions of anything but a page. Each point keeps only the newest version at or below it.</summary>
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

    /// <summary>Prunes the rows of one page, point by point, and returns how many it has removed.</summary>
    private long CollectPage(List<Row> rows, WriteBatch batch)
    {
        var key = PageKey.Read(rows[0].Key.AsSpan(1));
        ulong floor = store.Cuts.Floor(key, horizon);
        if (floor == 0 && (rows.Count == 1 || rows[1].First > horizon))
        {
            // No cut hides anything, and at most the first row begins below the horizon. That row is needed.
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

    /// <summary>Returns the first point at or above a row's first LSN, or null if the row is above all points or does not exist.</summary>
    private ulong? PointOf(List<Row> rows, int row) =>
        row < rows.Count && rows[row].First <= horizon ? _points[FirstFrom(_points, rows[row].First)] : null;

    /// <summary>
    /// Keeps the cuts that are still needed. A row that stays for an early pin must stay hidden from later points, so the cut that hides it
    /// from the first of those is added to <see cref="_hiding"/>.
    /// </summary>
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

    /// <summary>
    /// Finds the rows from <paramref name="first"/> on that a read at a point does not need. The rows before are those of earlier points.
    /// If the chain is long, it writes an image that replaces it.
    /// </summary>
    /// <returns>The index of the first row that stays.</returns>
    /// <remarks>
    /// A run of changes that reaches beyond the point stays whole, and an image is never put in the middle of one. Rows do not overlap, so
    /// a value in a blob file is loaded only if the neighbouring keys do not tell enough.
    /// </remarks>
    private int CollectPageUpTo(ulong point, in PageKey key, List<Row> rows, int first, WriteBatch batch)
    {
        int newest = LastUpTo(rows, point);
        if (newest < first)
        {
            return first;
        }

        ulong floor = store.Cuts.Floor(key, point);

        // "hidden" is the first row that no cut hides. The loop walks back from the newest row to the start of its chain.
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
                // The chain stays, but the rows that a cut hides can still be removed.
                damaged.Add(key);
                remove = hidden;
                Retry();
            }
        }

        return remove;
    }

    /// <summary>
    /// Deletes the rows from index <paramref name="from"/> up to, but not including, <paramref name="to"/>, and returns their number.
    /// </summary>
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

    /// <summary>Index of the first point at or above an LSN.</summary>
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
