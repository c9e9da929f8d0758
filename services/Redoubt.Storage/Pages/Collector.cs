using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Pages.Garbage;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Sends the <see cref="Pruner"/> where the garbage is: through the ranges of cuts that the horizon has passed (<see cref="CutSweep"/>),
/// and to the extents that were written or have lost a pin (<see cref="ExtentTable"/>).
/// </summary>
internal sealed class Collector
{
    /// <summary>A seek takes as long as reading so many rows.</summary>
    private const int SeekRows = 16;
    private PageStore? _store;
    private ulong[] _retained = [];
    private CutSweep? _sweep;

    /// <summary>Cuts up to this LSN were swept, or are in <see cref="_sweep"/>. Null: none was.</summary>
    private ulong? _swept;
    private bool _keepsCuts;
    private bool _mayBeDue;

    /// <summary>True when the last slice left nothing to do.</summary>
    public bool IsAtEnd => !IsSweeping && !_mayBeDue;

    /// <summary>True while it removes the pages of truncations and drops.</summary>
    public bool IsSweeping => _sweep is not null;

    /// <summary>Above the horizon and up to here, long chains get an image too, and keep their rows. 0: none does.</summary>
    public ulong Settled { get; set; }

    /// <summary>An extent waits until this share of its rows is new. Those of a survey or of a deleted pin do not.</summary>
    public double LeastYield { get; set; }

    /// <summary>Is told of each range that was pruned, and whether a sweep did that.</summary>
    public Action<Pruned, bool>? Observer { get; set; }

    /// <summary>Truncations and drops whose pages have all been removed so far.</summary>
    public long CutsRemoved { get; private set; }

    /// <summary>How often a page was examined at a pin or at the horizon.</summary>
    public int Visits { get; private set; }

    /// <summary>Looks at about so many rows of extents; removes what may go below <paramref name="horizon"/>.</summary>
    /// <param name="store">The store; in another one, everything begins again.</param>
    /// <param name="version">Of the pages.</param>
    /// <param name="horizon">Where the oldest read may be.</param>
    /// <param name="retained">Read points below it that must stay, ascending.</param>
    /// <param name="rows">How many to look at.</param>
    /// <param name="damaged">Gets pages of which a row is damaged: what can be read of them stays, all others go on.</param>
    /// <param name="sweptRows">How many of a sweep to look at before; null: as many.</param>
    /// <returns>Rows removed.</returns>
    /// <exception cref="StoreCorruptException">A block of the store itself is damaged.</exception>
    public long Slice(
        PageStore store, PgVersion version, ulong horizon, ulong[] retained, int rows, List<PageKey> damaged, int? sweptRows = null)
    {
        NoteChanges(store, retained);
        var pruner = new Pruner(store, version, horizon, Settled, retained, damaged);
        long removed = Sweep(store, pruner, horizon, sweptRows ?? rows) + VisitExtents(store.Extents, pruner, horizon, rows);
        Visits += pruner.Visits;
        return removed;
    }

    private void NoteChanges(PageStore store, ulong[] retained)
    {
        // Only a sweep that begins over an empty base sees every page that a cut hides.
        bool keepsCuts = store.Base is not EmptyBase;

        // A reopened store may have lost a sweep's deletions. Their pages would come back when the sweep removes its cuts.
        if (store != _store || keepsCuts != _keepsCuts)
        {
            (_store, _keepsCuts, _sweep, _swept) = (store, keepsCuts, null, null);
            store.Extents.Survey();
        }
        else if (!retained.SequenceEqual(_retained) && _retained.Except(retained).ToArray() is [var oldest, ..] released)
        {
            store.Extents.Release(released);
            _swept = oldest < _swept ? oldest : _swept;
        }

        _retained = retained;
    }

    private long Sweep(PageStore store, Pruner pruner, ulong horizon, long rows)
    {
        // A copy that lags gets cuts below its horizon later.
        if (_sweep is null && Math.Min(horizon, store.ReadApplied()) is var reached && !(reached <= _swept))
        {
            (_sweep, _swept) = (new CutSweep(store, _swept ?? 0, horizon), reached);
        }

        long removed = 0;
        while (rows > 0 && _sweep?.Next is { } range)
        {
            var pruned = pruner.Prune(range, Math.Min(rows, store.Extents.Rows), _sweep.Hiding);
            _sweep.Advance(pruned);
            if (pruned.Yield > 0.5)
            {
                store.Extents.Emptied(pruned);
            }

            Observer?.Invoke(pruned, true);
            (rows, removed) = (rows - pruned.Seen - SeekRows, removed + pruned.Removed);
        }

        if (_sweep is { Next: null })
        {
            int cuts = _keepsCuts ? 0 : _sweep.RemoveCuts(store);
            (_sweep, CutsRemoved, removed) = (null, CutsRemoved + cuts, removed + cuts);
        }

        return removed;
    }

    private long VisitExtents(ExtentTable extents, Pruner pruner, ulong horizon, int rows)
    {
        long removed = 0;
        for (long left = rows; left > 0;)
        {
            var due = extents.Begin(horizon, Settled, LeastYield);
            _mayBeDue = due is not null;
            if (due is not { } range)
            {
                break;
            }

            var pruned = pruner.Prune(range, Math.Min(rows, extents.Rows));
            extents.End(pruned);
            Observer?.Invoke(pruned, false);
            (left, removed) = (left - pruned.Seen - SeekRows, removed + pruned.Removed);
        }

        return removed;
    }
}
