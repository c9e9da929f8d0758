using System.Collections.Immutable;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Truncations and drops, in memory: a page version at or below a cut of its fork, relation, database or SLRU is gone for reads at or above the
/// cut. It makes dropping a large table one row instead of one a page, and keeps old pages from coming back when a file grows again. Immutable.
/// </summary>
internal sealed class CutTable
{
    public static readonly CutTable Empty = new(ImmutableDictionary<RelFileLocator, ForkCuts[]>.Empty, 0);

    private readonly ImmutableDictionary<RelFileLocator, ForkCuts[]> _cuts;

    private CutTable(ImmutableDictionary<RelFileLocator, ForkCuts[]> cuts, ulong newest) => (_cuts, Newest) = (cuts, newest);

    public bool IsEmpty => _cuts.IsEmpty;

    /// <summary>No cut is above this LSN.</summary>
    public ulong Newest { get; }

    /// <summary>A table of cuts as <see cref="With"/> takes them, those of a fork with ascending LSNs.</summary>
    public static CutTable Of(IEnumerable<(RelFileLocator Rel, PageCut Cut)> cuts)
    {
        var all = cuts.GroupBy(c => c.Rel, c => c.Cut).ToImmutableDictionary(own => own.Key, ByFork);
        return new(all, all.Values.SelectMany(own => own).Select(fork => fork.All[^1].Lsn).DefaultIfEmpty().Max());
    }

    /// <summary>With a cut more; adding it again changes nothing.</summary>
    /// <param name="rel">Relation number 0: the whole database in that tablespace; 0/0/0: an SLRU.</param>
    /// <param name="cut">See there.</param>
    public CutTable With(RelFileLocator rel, PageCut cut)
    {
        var own = _cuts.GetValueOrDefault(rel, []);
        var fork = Array.Find(own, f => f.Fork == cut.Fork)?.With(cut) ?? new ForkCuts([cut]);
        return new CutTable(_cuts.SetItem(rel, [.. own.Where(f => f.Fork != cut.Fork), fork]), Math.Max(Newest, cut.Lsn));
    }

    /// <summary>Without some cuts.</summary>
    public CutTable Without(IEnumerable<(RelFileLocator Rel, PageCut Cut)> gone)
    {
        var cuts = _cuts;
        foreach (var own in gone.GroupBy(c => c.Rel, c => c.Cut))
        {
            var left = ByFork(cuts.GetValueOrDefault(own.Key, []).SelectMany(f => f.All).Except(own));
            cuts = left.Length == 0 ? cuts.Remove(own.Key) : cuts.SetItem(own.Key, left);
        }

        return new CutTable(cuts, Newest);
    }

    /// <summary>Versions of the page at or below the result do not exist for a read at <paramref name="readPoint"/>; 0: none is hidden.</summary>
    public ulong Floor(in PageKey key, ulong readPoint) =>
        Math.Max(FloorOf(key.Rel, key, readPoint), key.IsSlru ? 0 : FloorOf(key.Rel with { RelNumber = 0 }, key, readPoint));

    private static ForkCuts[] ByFork(IEnumerable<PageCut> cuts) => [.. cuts.GroupBy(c => c.Fork).Select(own => new ForkCuts([.. own]))];

    private ulong FloorOf(in RelFileLocator rel, in PageKey key, ulong readPoint)
    {
        ulong floor = 0;
        if (_cuts.TryGetValue(rel, out var own))
        {
            foreach (var fork in own)
            {
                floor = fork.Fork == PageCut.AllForks || fork.Fork == (byte)key.Fork ? Math.Max(floor, fork.Floor(key, readPoint)) : floor;
            }
        }

        return floor;
    }
}
