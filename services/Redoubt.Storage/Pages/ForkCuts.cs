using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Indexes the cuts (truncations and drops) of one fork, or of all forks of a relation, by LSN. Immutable.</summary>
internal sealed class ForkCuts
{
    private readonly PageCut[] _cuts;

    /// <summary>For each cut the newest one before it that may hide a page which it does not; -1: there is none.</summary>
    private readonly int[] _wider;

    /// <param name="cuts">At least one, all of the same fork, with ascending LSNs.</param>
    public ForkCuts(PageCut[] cuts)
    {
        _cuts = cuts;
        _wider = new int[cuts.Length];
        bool wraps = Fork is >= (byte)Wal.Fork.SlruXact and not PageCut.AllForks;
        for (int i = 0; i < cuts.Length; i++)
        {
            int before = i - 1;
            while (!wraps && before >= 0 && cuts[before].Blocks >= cuts[i].Blocks)
            {
                before = _wider[before];
            }

            _wider[i] = before;
        }
    }

    public byte Fork => _cuts[0].Fork;

    public IReadOnlyList<PageCut> All => _cuts;

    /// <summary>Adds a cut, replacing any at the same LSN.</summary>
    public ForkCuts With(PageCut cut)
    {
        int upTo = CountUpTo(cut.Lsn), below = upTo > 0 && _cuts[upTo - 1].Lsn == cut.Lsn ? upTo - 1 : upTo;
        return new ForkCuts([.. _cuts.AsSpan(0, below), cut, .. _cuts.AsSpan(upTo)]);
    }

    /// <summary>LSN of the newest cut at or below a read point that hides a page of this fork; 0: none does.</summary>
    public ulong Floor(in PageKey key, ulong readPoint)
    {
        for (int i = CountUpTo(readPoint) - 1; i >= 0; i = _wider[i])
        {
            if (IsGone(key, _cuts[i]))
            {
                return _cuts[i].Lsn;
            }
        }

        return 0;
    }

    private static bool IsGone(in PageKey key, in PageCut cut) => key.Fork switch
    {
        >= Wal.Fork.SlruXact when cut is { Blocks: PageCut.WholeSlru, From: PageCut.WholeSlru } => true,
        Wal.Fork.SlruMultiXactMembers => SlruOrder.IsMembersPageIn(key.Block, cut.From, cut.Blocks),
        >= Wal.Fork.SlruXact => SlruOrder.IsRemoved(
            cut.From == PageCut.WideOffsets ? PgVersion.Pg19 : PgVersion.Pg18, key.Fork, key.Block, cut.Blocks),
        _ => key.Block >= cut.Blocks,
    };

    private int CountUpTo(ulong lsn)
    {
        int low = 0, high = _cuts.Length;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = _cuts[middle].Lsn <= lsn ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
