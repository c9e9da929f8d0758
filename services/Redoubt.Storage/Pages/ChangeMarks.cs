using System.Runtime.InteropServices;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Records which relation pages a continuous stretch of WAL has changed, added or removed, so that a base backup need read only those. A
/// mark is a key range with the LSN of its last change. It may cover too much, never too little (docs/decisions/0183). Thread-safe.
/// </summary>
/// <remarks>
/// Marks describe the WAL, not the contents of a store, and no reader clears them. So they stay true whichever pages this copy keeps, and
/// whichever copy wrote the base backup that they are compared with.
/// </remarks>
/// <param name="since">Where the stretch begins. Any page may have changed up to here.</param>
/// <param name="most">The most marks that are kept, at about 60 bytes each. Beyond that, old ones are joined into wider ranges.</param>
internal sealed class ChangeMarks(ulong since, int most = 32_768)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<KeyRange, ulong> _marks = [];
    private Dictionary<KeyRange, ulong>? _unsaved;
    private ulong _through = since;

    public ulong Since { get; } = since;

    /// <summary>Where the stretch ends: every change up to here is marked.</summary>
    public ulong Through { get => Volatile.Read(ref _through); set => Volatile.Write(ref _through, value); }

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _marks.Count;
            }
        }
    }

    /// <summary>Marks the stripe that contains a page. SLRU pages are not marked, because base backups do not keep them in packs.</summary>
    public void MarkPage(in PageKey key, ulong lsn)
    {
        if (!key.IsSlru)
        {
            Mark(KeyRange.From(key with { Block = key.Block - (key.Block % GroupRouter.StripeBlocks) }, GroupRouter.StripeBlocks), lsn);
        }
    }

    /// <summary>Marks the pages that a truncation or drop removes. The arguments are those of <see cref="CutTable.With"/>.</summary>
    public void MarkCut(in RelFileLocator rel, in PageCut cut)
    {
        var range = (rel.RelNumber, cut.Fork) switch
        {
            (0, _) => KeyRange.Of(rel.Database),
            (_, PageCut.AllForks) => KeyRange.Of(rel),
            _ => KeyRange.From(new PageKey(rel, (Fork)cut.Fork, cut.Blocks)),
        };
        Mark(range, cut.Lsn);
    }

    public void Mark(in KeyRange range, ulong lsn)
    {
        lock (_gate)
        {
            ref ulong last = ref CollectionsMarshal.GetValueRefOrAddDefault(_marks, range, out _);
            last = Math.Max(last, lsn);
            _unsaved?[range] = last;
            if (_marks.Count > most)
            {
                JoinOld();
            }
        }
    }

    /// <summary>All marks, or those since the last call, for <see cref="MarkJournal"/>.</summary>
    public KeyValuePair<KeyRange, ulong>[] TakeUnsaved(bool all)
    {
        lock (_gate)
        {
            KeyValuePair<KeyRange, ulong>[] taken = [.. all ? _marks : _unsaved ?? _marks];
            (_unsaved ??= []).Clear();
            return taken;
        }
    }

    /// <summary>The ranges that may have changed after an LSN, in no order.</summary>
    public KeyRange[] After(ulong lsn)
    {
        lock (_gate)
        {
            return lsn < Since ? [KeyRange.All] : [.. _marks.Where(mark => mark.Value > lsn).Select(mark => mark.Key)];
        }
    }

    /// <summary>Returns for each range an LSN after which nothing in it has changed. The ranges must be ascending and disjoint.</summary>
    public ulong[] LastChanges(IReadOnlyList<KeyRange> ranges)
    {
        KeyValuePair<KeyRange, ulong>[] marks;
        lock (_gate)
        {
            marks = [.. _marks];
        }

        Array.Sort(marks, ByFirst);
        var begun = new PriorityQueue<PageKey, ulong>(Comparer<ulong>.Create(static (a, b) => b.CompareTo(a)));
        var last = new ulong[ranges.Count];
        for (int i = 0, next = 0; i < last.Length; i++)
        {
            for (; next < marks.Length && marks[next].Key.First.CompareTo(ranges[i].End) < 0; next++)
            {
                begun.Enqueue(marks[next].Key.End, marks[next].Value);
            }

            while (begun.TryPeek(out var end, out _) && end.CompareTo(ranges[i].First) <= 0)
            {
                begun.Dequeue();
            }

            last[i] = begun.TryPeek(out _, out ulong lsn) ? Math.Max(lsn, Since) : Since;
        }

        return last;
    }

    private static int ByFirst(KeyValuePair<KeyRange, ulong> a, KeyValuePair<KeyRange, ulong> b) => a.Key.First.CompareTo(b.Key.First);

    /// <summary>Joins the older half in pairs of neighbours. The newer half, which the next base backup asks for, stays exact.</summary>
    private void JoinOld()
    {
        KeyValuePair<KeyRange, ulong>[] marks = [.. _marks];
        Array.Sort(marks, static (a, b) => a.Value.CompareTo(b.Value));
        var old = marks.AsSpan(0, (marks.Length + 3) / 4 * 2);
        old.Sort(ByFirst);
        foreach (var mark in old)
        {
            _marks.Remove(mark.Key);
        }

        for (int i = 0; i < old.Length; i += 2)
        {
            var (left, right) = (old[i].Key, old[i + 1].Key);
            var both = left.End.CompareTo(right.End) < 0 ? left with { End = right.End } : left;
            _marks[both] = Math.Max(_marks.GetValueOrDefault(both), Math.Max(old[i].Value, old[i + 1].Value));
        }
    }
}
