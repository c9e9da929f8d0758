using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Pages.Garbage;

/// <summary>
/// Divides a store's keys into extents of a few thousand rows, and knows which of them may hold garbage (docs/decisions/0278). It only
/// steers the collector: a mistake here costs space, never a version. It is in memory. Thread-safe, for one collector.
/// </summary>
/// <remarks>An extent begins at a name, which is a key without its LSN, so all versions of a page are in one extent.</remarks>
internal sealed class ExtentTable
{
    private const int LeastRows = 2000;

    /// <summary>The share of garbage that is assumed where nothing is known.</summary>
    private const double UnknownYield = 0.1;

    /// <summary>One of so many visits goes to the next extent that is due, so that none waits for ever behind richer ones.</summary>
    private const int InTurnEvery = 4;

    private readonly Lock _gate = new();
    private readonly List<Extent> _extents = [new Extent(RowRange.All.From) { Expected = UnknownYield }];
    private Extent? _visited;
    private int _recent;
    private int _inTurn;
    private uint _visits;

    /// <summary>The size of an extent. It grows with the square root of the store's rows, and so does their number.</summary>
    public int Rows => Math.Max(LeastRows, _extents.Count / 4);

    /// <summary>Counts the rows of a batch. Call it after the batch is written, so that a visit which begins later sees them.</summary>
    public void Note(WriteBatch batch)
    {
        var puts = new BatchPuts(batch);
        lock (_gate)
        {
            while (puts.TryRead(out var key))
            {
                Count(key);
            }
        }
    }

    public void Note(ReadOnlySpan<byte> key)
    {
        lock (_gate)
        {
            Count(key);
        }
    }

    public void Survey() => Expect(static _ => UnknownYield);

    /// <summary>Makes those extents due that have kept versions for some deleted pins. The pins' LSNs must be ascending.</summary>
    public void Release(ulong[] pins) => Expect(e => e.Prospects.Pinned.Spans(pins) ? e.Share(e.Prospects.Pinned.Rows) : 0);

    /// <summary>Begins the visit of the extent that promises the most garbage for its size. It stays due if the visit fails.</summary>
    /// <returns>Null when none is due.</returns>
    public RowRange? Begin(ulong horizon, ulong settled, double leastYield)
    {
        lock (_gate)
        {
            bool isInTurn = ++_visits % InTurnEvery == 0;
            var (best, yield) = (-1, 0.0);
            for (int n = 1; n <= _extents.Count && !(isInTurn && best >= 0); n++)
            {
                int i = (_inTurn + n) % _extents.Count;
                double own = _extents[i].Yield(horizon, settled);
                if (own > yield && (own >= leastYield || _extents[i].Expected > 0))
                {
                    (best, yield) = (i, own);
                }
            }

            if (best < 0)
            {
                return null;
            }

            _inTurn = isInTurn ? best : _inTurn;
            _visited = _extents[best] = new Extent(_extents[best].From) { Expected = yield };
            return new RowRange(_visited.From, EndOf(best));
        }
    }

    /// <summary>Ends a visit, and records what it found. The part that it did not reach becomes a new extent that is due.</summary>
    public void End(in Pruned pruned)
    {
        lock (_gate)
        {
            int index = IndexOf(pruned.Range.From);
            var extent = _extents[index];
            if (pruned.IsPartial)
            {
                double expected = Math.Max(UnknownYield, Math.Max(pruned.Yield, extent.Expected / 2));
                _extents.Insert(index + 1, new Extent(pruned.Range.End) { Expected = expected, Rows = Rows });
            }

            _visited = null;
            extent.Expected = 0;
            extent.Rows += pruned.Seen - pruned.Removed;
            extent.Prospects.Add(pruned.Prospects);
            if (index > 0 && _extents[index - 1].Expected == 0 && _extents[index - 1].Rows + extent.Rows < Rows / 2)
            {
                Join(index - 1, index);
            }
        }
    }

    /// <summary>Joins the extents of a range that a sweep has emptied. The visit of each would step over all deletions after it.</summary>
    public void Emptied(in Pruned pruned)
    {
        lock (_gate)
        {
            int first = IndexOf(pruned.Range.From);
            Join(first, IndexOf(pruned.Range.End));
            _extents[first].Rows = Math.Max(0, _extents[first].Rows - pruned.Removed);
        }
    }

    private void Count(ReadOnlySpan<byte> key)
    {
        if (!StoreKeys.HasVersions(key[0]))
        {
            return;
        }

        var name = StoreKeys.NameOf(key);
        int index = IndexOf(name);
        var extent = _extents[index];

        // Writes split extents too, so that a hot range need not wait until the survey of a large store reaches it.
        if (++extent.Written > Rows && extent != _visited && !name.SequenceEqual(extent.From))
        {
            _extents.Insert(index + 1, extent = extent.Split(name.ToArray()));
        }

        bool isPage = key[0] == StoreKeys.Page;
        ulong lsn = isPage ? StoreKeys.PageLsn(key) : StoreKeys.LsnOf(key);
        ref var prospects = ref extent.Prospects;
        prospects.AboveHorizon = prospects.AboveHorizon.With(lsn);
        prospects.Unsettled = isPage ? prospects.Unsettled.With(lsn) : prospects.Unsettled;
        extent.Rows++;
    }

    private void Expect(Func<Extent, double> yield)
    {
        lock (_gate)
        {
            _extents.ForEach(extent => extent.Expected = Math.Max(extent.Expected, yield(extent)));
        }
    }

    private void Join(int first, int last)
    {
        var joined = _extents[first];
        for (int i = first + 1; i <= last; i++)
        {
            joined.Prospects.Add(_extents[i].Prospects);
            joined.Rows += _extents[i].Rows;
            joined.Expected = Math.Max(joined.Expected, _extents[i].Expected);
        }

        _extents.RemoveRange(first + 1, last - first);
    }

    private byte[] EndOf(int index) => index + 1 < _extents.Count ? _extents[index + 1].From : RowRange.All.End;

    private int IndexOf(ReadOnlySpan<byte> key)
    {
        // The pages of a batch come in key order.
        if (_recent < _extents.Count && key.SequenceCompareTo(_extents[_recent].From) >= 0 && key.SequenceCompareTo(EndOf(_recent)) < 0)
        {
            return _recent;
        }

        int low = 1, high = _extents.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(_extents[middle].From) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return _recent = low - 1;
    }

    private sealed class Extent(byte[] from)
    {
        public Prospects Prospects;

        public byte[] From => from;

        /// <summary>The estimated number of rows.</summary>
        public long Rows { get; set; }

        /// <summary>The rows that were written since its last visit or split.</summary>
        public long Written { get; set; }

        /// <summary>A share of garbage that does not wait for the horizon.</summary>
        public double Expected { get; set; }

        /// <summary>The share of its rows that a visit may remove. 0: it is not due.</summary>
        public double Yield(ulong horizon, ulong settled) => Math.Max(
            Expected, Share(Prospects.AboveHorizon.UpTo(horizon) + (settled > horizon ? Prospects.Unsettled.UpTo(settled) : 0)));

        public double Share(double rows) => Math.Min(1, rows / Math.Max(1, Rows));

        /// <summary>Splits the extent at a name, and returns the upper part. Each part is assumed to have half of the rows.</summary>
        public Extent Split(byte[] name)
        {
            Prospects = Prospects.Half;
            Rows /= 2;
            Written = 0;
            return new Extent(name) { Prospects = Prospects, Rows = Rows, Expected = Expected };
        }
    }
}
