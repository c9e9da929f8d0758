using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Removes versions that no read at or above the horizon, nor at a snapshot's LSN below it, can need: walks the store in slices, over and over.</summary>
/// <remarks>
/// A page costs by its rows, not by the pins: only points that have rows between them and the point before are visited. Over a base, the
/// row that a chain begins with goes only for a later image, first change or cut, and cuts stay: the base's page never shows again.
/// </remarks>
internal sealed class Collector
{
    /// <summary>A chain below the horizon that is at least so long becomes one image.</summary>
    private const int ImageAfter = 32;

    /// <summary>LSNs of the rows of one page that stay.</summary>
    private readonly List<ulong> _kept = [];

    /// <summary>LSNs of cuts that hide a row which an earlier pin needs, as far as this walk has come.</summary>
    private readonly HashSet<ulong> _hiding = [];
    private PageStore? _store;
    private byte[] _cursor = [];
    private ulong _passHorizon;
    private ulong _passSettled;
    private bool _passKeepsCuts;
    private ulong[] _passRetained = [];
    private ulong[] _points = [];
    private RelFileLocator _heap;
    private uint _heapBlocks;
    private List<(byte[] Key, RelFileLocator Rel, PageCut Cut)> _cuts = [];

    /// <summary>True between two walks.</summary>
    public bool IsAtEnd => _cursor.Length == 0;

    /// <summary>Above the horizon and up to here, long chains get an image too, and keep their rows. 0: none does.</summary>
    public ulong Settled { get; set; }

    /// <summary>Truncations and drops whose pages have all been removed so far.</summary>
    public long CutsRemoved { get; private set; }

    /// <summary>How often a page was examined at a pin or at the horizon.</summary>
    public int Visits { get; private set; }

    /// <summary>Looks at so many rows; removes what may go below <paramref name="horizon"/>.</summary>
    /// <param name="store">The store; in another one, the walk begins again.</param>
    /// <param name="version">Of the pages.</param>
    /// <param name="horizon">Where the oldest read may be.</param>
    /// <param name="retained">Read points below it that must stay, ascending.</param>
    /// <param name="rows">How many to look at.</param>
    /// <param name="damaged">Gets pages of which a row is damaged: what can be read of them stays, all others go on.</param>
    /// <returns>Rows removed.</returns>
    /// <exception cref="StoreCorruptException">A block of the store itself is damaged.</exception>
    public long Slice(PageStore store, PgVersion version, ulong horizon, ulong[] retained, int rows, List<PageKey> damaged)
    {
        if (store != _store)
        {
            // A reopened store may have lost this walk's deletions. Their pages would come back when the walk removes its cuts.
            (_store, _cursor, _passHorizon, _passSettled, _passRetained, _passKeepsCuts) = (store, [], 0, 0, [], false);
        }

        if (_cursor.Length == 0)
        {
            // Only a walk that begins over an empty base sees every page that a cut hides.
            bool keepsCuts = store.Base is not EmptyBase;
            if (horizon <= _passHorizon && Settled <= _passSettled && retained.AsSpan().SequenceEqual(_passRetained)
                && (keepsCuts || !_passKeepsCuts))
            {
                return 0;
            }

            (_passHorizon, _passRetained, _passSettled, _passKeepsCuts) = (horizon, retained, Settled, keepsCuts);
            _cuts = keepsCuts ? [] : CutsBelow(store, horizon);
            _hiding.Clear();
        }

        using var rewriting = store.Rewriting.EnterScope();
        _points = [.. retained.AsSpan(0, FirstFrom(retained, _passHorizon)), _passHorizon];

        // What is remembered of a heap is good for one slice: it may grow.
        _heap = default;
        using var batch = new WriteBatch();
        using var scan = store.NewWalk();
        var group = new List<Row>();
        long removed = 0;
        int seen = 0, prefix = 0;
        bool ended = true;
        scan.Seek(_cursor.Length == 0 ? [0] : _cursor);
        for (; scan.Valid(); scan.Next())
        {
            var key = scan.GetKeySpan();
            if (group.Count > 0 && !(key.Length > prefix && key[..prefix].SequenceEqual(group[0].Key.AsSpan(0, prefix)) && key.Length == group[0].Key.Length))
            {
                removed += Collect(store, version, group, batch, damaged);
                group.Clear();
                if (seen >= rows)
                {
                    _cursor = key.ToArray();
                    ended = false;
                    break;
                }
            }

            seen++;
            if (key[0] is StoreKeys.Meta or StoreKeys.Cut)
            {
                continue;
            }

            if (key[0] is StoreKeys.FreeSpace or StoreKeys.FreeSpaceStale)
            {
                removed += CollectFreeSpace(store, key, batch);
                if (seen >= rows)
                {
                    _cursor = [.. key, 0];
                    ended = false;
                    break;
                }

                continue;
            }

            prefix = key[0] == StoreKeys.Page ? StoreKeys.PagePrefix : key.Length - 8;
            group.Add(Row.Of(key, scan.GetValueSpan()));
        }

        if (ended)
        {
            PageStore.Check(scan);
            removed += group.Count > 0 ? Collect(store, version, group, batch, damaged) : 0;
        }

        store.Write(batch);
        if (ended)
        {
            _cursor = [];
            removed += RemoveCuts(store);
        }

        return removed;
    }

    private long Collect(PageStore store, PgVersion version, List<Row> rows, WriteBatch batch, List<PageKey> damaged)
    {
        if (rows[0].Key[0] != StoreKeys.Page)
        {
            return CollectSmall(store, rows, batch);
        }

        if (Settled > _passHorizon && rows.Count > 1 && rows[^1].Last > _passHorizon)
        {
            ShortenChain(store, version, rows, batch, damaged);
        }

        return CollectPage(store, version, rows, batch, damaged);
    }

    /// <summary>Current reads need images inside a history window as they do without one.</summary>
    /// <remarks>An image is never larger than the changes since the one before, so images at most double what the window stores.</remarks>
    private void ShortenChain(PageStore store, PgVersion version, List<Row> rows, WriteBatch batch, List<PageKey> damaged)
    {
        var key = PageKey.Read(rows[0].Key.AsSpan(1));
        ulong floor = store.Cuts.Floor(key, ulong.MaxValue);
        int newest = LastUpTo(store, rows, Settled), changes = 0, bytes = 0;
        for (int i = newest; i >= 0 && rows[i].First > floor; i--)
        {
            Look(store, rows, i);
            changes += rows[i].Changes;
            bytes += rows[i].Changes > 0 ? rows[i].Bytes : 0;
            if (rows[i].Kind != RowKind.Change)
            {
                break;
            }
        }

        if (changes < ImageAfter || rows[newest].Last <= _passHorizon)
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
    private long CollectFreeSpace(PageStore store, ReadOnlySpan<byte> key, WriteBatch batch)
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

    private long CollectSmall(PageStore store, List<Row> rows, WriteBatch batch)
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

    private long CollectPage(PageStore store, PgVersion version, List<Row> rows, WriteBatch batch, List<PageKey> damaged)
    {
        var key = PageKey.Read(rows[0].Key.AsSpan(1));
        ulong floor = store.Cuts.Floor(key, _passHorizon);
        if (floor == 0 && (rows.Count == 1 || rows[1].First > _passHorizon))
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
            int keep = CollectPageUpTo(point, key, store, version, rows, first, batch, damaged);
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
        row < rows.Count && rows[row].First <= _passHorizon ? _points[FirstFrom(_points, rows[row].First)] : null;

    /// <summary>For each row that stays although it is hidden at the horizon, keeps the cut of the first point that must not see it.</summary>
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

            _hiding.Add(hidden = cuts.Floor(key, _points[low]));
        }
    }

    /// <summary>Finds what a read at a point does not need of the rows between it and the point before.</summary>
    /// <param name="first">The first row that no point before needs.</param>
    /// <returns>The first row that stays.</returns>
    /// <remarks>A run that reaches beyond the point stays whole, and an image never stands in the middle of one. Rows do not overlap: what a row in a
    /// blob file holds is looked at only where the keys of its neighbours do not say enough.</remarks>
    private int CollectPageUpTo(
        ulong point, in PageKey key, PageStore store, PgVersion version, List<Row> rows, int first, WriteBatch batch, List<PageKey> damaged)
    {
        int newest = LastUpTo(store, rows, point);
        if (newest < first)
        {
            return first;
        }

        ulong floor = store.Cuts.Floor(key, point);
        int hidden = Math.Max(first, floor == 0 ? 0 : LastUpTo(store, rows, floor) + 1);
        int start = newest;
        int changes = 0;
        for (; start >= hidden; start--)
        {
            if (start > hidden)
            {
                Look(store, rows, start);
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
                // The chain begins in a base that cannot be read now. A later walk makes the image.
            }
            catch (StoreCorruptException e) when (!e.IsStore)
            {
                // What a cut hides goes all the same.
                damaged.Add(key);
                remove = hidden;
            }
        }

        return remove;
    }

    private static int Remove(List<Row> rows, int from, int to, WriteBatch batch)
    {
        for (int i = from; i < to; i++)
        {
            batch.Delete(rows[i].Key);
        }

        return Math.Max(0, to - from);
    }

    /// <summary>Index of the last row that ends at or below an LSN; -1: none does.</summary>
    private static int LastUpTo(PageStore store, List<Row> rows, ulong lsn)
    {
        int i = LastFrom(rows, lsn);
        if (i >= 0)
        {
            Look(store, rows, i);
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
    private static int FirstFrom(ulong[] points, ulong lsn) => Array.BinarySearch(points, lsn) is var at && at >= 0 ? at : ~at;

    private static void Look(PageStore store, List<Row> rows, int i)
    {
        if (rows[i].IsUnread)
        {
            rows[i] = Row.Of(rows[i].Key, store.Get(rows[i].Key));
        }
    }

    private static List<(byte[], RelFileLocator, PageCut)> CutsBelow(PageStore store, ulong horizon)
    {
        var cuts = new List<(byte[], RelFileLocator, PageCut)>();
        using var scan = store.NewIterator();
        for (scan.Seek([StoreKeys.Cut]); scan.Valid() && scan.GetKeySpan()[0] == StoreKeys.Cut; scan.Next())
        {
            var key = scan.GetKeySpan();
            var (rel, fork, lsn) = StoreKeys.ReadFork(key);
            if (lsn <= horizon)
            {
                cuts.Add((key.ToArray(), rel, PageCut.Read(fork, lsn, scan.GetValueSpan())));
            }
        }

        PageStore.Check(scan);
        return cuts;
    }

    /// <summary>After a whole pass nothing is left that these cuts hide, but for the rows that pins need.</summary>
    private long RemoveCuts(PageStore store)
    {
        _cuts.RemoveAll(cut => _hiding.Contains(cut.Cut.Lsn));
        using var batch = new WriteBatch();
        foreach (var (key, _, _) in _cuts)
        {
            batch.Delete(key);
        }

        store.Write(batch);
        var gone = _cuts;
        store.Forget([.. gone.Select(cut => (cut.Rel, cut.Cut))]);
        long removed = gone.Count;
        CutsRemoved += removed;
        _cuts = [];
        return removed;
    }

    /// <summary>A row of the scan.</summary>
    /// <param name="Key">Its key.</param>
    /// <param name="First">LSN in its key.</param>
    /// <param name="Last">Newest LSN in it.</param>
    /// <param name="Kind">Of a page's row: what it is.</param>
    /// <param name="Changes">Of a page's row: changes in it.</param>
    /// <param name="IsUnread">It stands in a blob file, and only its key is known.</param>
    private readonly record struct Row(byte[] Key, ulong First, ulong Last, RowKind Kind, int Changes, bool IsUnread)
    {
        /// <summary>Of its value, if that was read.</summary>
        public int Bytes { get; init; }

        /// <param name="key">Its key.</param>
        /// <param name="value">Its value; empty when it stands in a blob file.</param>
        public static Row Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            byte[] copy = key.ToArray();
            if (key[0] != StoreKeys.Page)
            {
                ulong lsn = StoreKeys.LsnOf(key);
                return new Row(copy, lsn, lsn, default, 0, IsUnread: false);
            }

            ulong first = StoreKeys.PageLsn(key);
            if (value.Length == 0)
            {
                bool image = StoreKeys.IsMadeImage(key);
                return new Row(copy, first, first, RowKind.Image, image ? 0 : 1, IsUnread: !image);
            }

            var (kind, last, changes) = RowValue.Peek(first, value);
            return new Row(copy, first, last, kind, changes, IsUnread: false) { Bytes = value.Length };
        }
    }
}
