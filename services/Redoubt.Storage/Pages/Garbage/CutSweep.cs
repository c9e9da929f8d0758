using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Garbage;

/// <summary>Walks once over the rows that some truncations and drops can hide. Afterwards, cuts that hide no row are removed.</summary>
internal sealed class CutSweep
{
    /// <summary>The lengths of the prefixes of a key that name a database, a relation and a fork.</summary>
    private const int DatabaseLength = 1 + 8, RelationLength = 1 + 12, ForkLength = 1 + 13;

    private readonly List<(byte[] Key, RelFileLocator Rel, PageCut Cut)> _cuts = [];
    private readonly Stack<RowRange> _ranges;

    /// <summary>Takes all cuts up to the horizon of the relations that have one above an LSN: a newer cut may replace older ones.</summary>
    public CutSweep(PageStore store, ulong above, ulong horizon)
    {
        using var scan = store.NewIterator();
        for (scan.Seek([StoreKeys.Cut]); scan.Valid() && scan.GetKeySpan()[0] == StoreKeys.Cut; scan.Next())
        {
            var key = scan.GetKeySpan();
            var (rel, fork, lsn) = StoreKeys.ReadFork(key);
            if (lsn <= horizon)
            {
                _cuts.Add((key.ToArray(), rel, PageCut.Read(fork, lsn, scan.GetValueSpan())));
            }
        }

        PageStore.Check(scan);
        var changed = _cuts.Where(c => c.Cut.Lsn > above).Select(c => c.Rel).ToHashSet();
        _cuts.RemoveAll(c => !changed.Contains(c.Rel));
        _ranges = new Stack<RowRange>(Enumerable.Reverse(RowRange.Union(_cuts.SelectMany(c => RangesOf(c.Rel, c.Cut)))));
    }

    /// <summary>The LSNs of the cuts that must stay, because they hide a row that an earlier pin needs. The pruner fills it.</summary>
    public HashSet<ulong> Hiding { get; } = [];

    /// <summary>The next range of rows to prune; null when the sweep is finished.</summary>
    public RowRange? Next => _ranges.TryPeek(out var next) ? next : null;

    /// <summary>Moves past what was pruned of <see cref="Next"/>.</summary>
    public void Advance(in Pruned pruned)
    {
        var range = _ranges.Pop();
        if (pruned.IsPartial)
        {
            _ranges.Push(range with { From = pruned.Range.End });
        }
    }

    /// <summary>At the end nothing is left that its cuts hide, but for the rows that pins need.</summary>
    public int RemoveCuts(PageStore store)
    {
        _cuts.RemoveAll(cut => Hiding.Contains(cut.Cut.Lsn));
        if (_cuts.Count > 0)
        {
            using var batch = new WriteBatch();
            _cuts.ForEach(cut => batch.Delete(cut.Key));
            store.Rewrite(batch);
            store.Forget([.. _cuts.Select(cut => (cut.Rel, cut.Cut))]);
        }

        return _cuts.Count;
    }

    private static RowRange[] RangesOf(RelFileLocator rel, PageCut cut)
    {
        var key = new byte[StoreKeys.PageLength];
        StoreKeys.WritePage(key, new PageKey(rel, (Fork)cut.Fork, cut.Blocks), 0, 0);

        // SLRUs count as a database. Their page numbers wrap around, so their cuts are no tails.
        var owner = key.AsSpan(0, rel.RelNumber == 0 ? DatabaseLength : RelationLength);
        var pages = rel.RelNumber == 0 || cut.Fork == PageCut.AllForks
            ? RowRange.Under(owner)
            : RowRange.Under(key.AsSpan(0, ForkLength)) with { From = key[..StoreKeys.PagePrefix] };
        return [pages, RowRange.Under([StoreKeys.FreeSpace, .. owner[1..]]), RowRange.Under([StoreKeys.FreeSpaceStale, .. owner[1..]])];
    }
}
