using Redoubt.Wal;

namespace Redoubt.Local.Verify.Pages;

/// <summary>
/// Compares a page that was made from the WAL with the page in the files of a server that ran queries, after the same records.
/// docs/internals/redo.md has the proof for each difference that is allowed.
/// </summary>
internal static class PageComparison
{
    public const string FreeSpaceMaps = "free space maps hold only hints";

    /// <summary>Why unlogged relations are not compared, but for their init forks.</summary>
    public const string Unlogged = "changes of unlogged relations are not in the WAL";

    /// <summary>A lower page LSN is a fake LSN: a counter that PostgreSQL uses where nothing is logged.</summary>
    private static readonly Lsn FirstRealLsn = new(0x1000000);

    /// <summary>Why a page with this verdict counts as not checked; null if the verdict is conclusive.</summary>
    public static string? ReasonOf(PageVerdict verdict) => verdict switch
    {
        PageVerdict.UnknownRelation => "the relation is not committed or its database takes no connections, so its type is unknown",
        PageVerdict.UnknownGap => "pages of an extension's access method differ in space that their header calls unused",
        PageVerdict.NotLoggedYet => "an index build has not logged its pages yet",
        _ => null,
    };

    /// <param name="key">A page of a relation's main fork, init fork or visibility map.</param>
    /// <param name="kind">Null if no catalog shows the relation.</param>
    /// <param name="redone">8,192 bytes; zeros if the WAL has no such page.</param>
    /// <param name="theirs">The server's 8,192 bytes.</param>
    /// <param name="at">The offset of a byte that differs, unless the verdict is <see cref="PageVerdict.Same"/>.</param>
    public static PageVerdict Compare(in PageKey key, RelationKind? kind, ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs, out int at)
    {
        // The comparison starts at pd_flags, after the page's LSN and checksum.
        at = BufferMask.FlagsAt + redone[BufferMask.FlagsAt..].CommonPrefixLength(theirs[BufferMask.FlagsAt..]);
        if (at == PageRedo.PageSize)
        {
            return PageVerdict.Same;
        }

        if (key.Fork == Fork.VisibilityMap)
        {
            return CompareMaps(redone, theirs, ref at);
        }

        if (!redone.ContainsAnyExcept((byte)0))
        {
            return CompareWithNothing(kind, theirs);
        }

        byte rmgr = kind?.Rmgr ?? PageOwner.Rmgr(theirs, key.Block);
        var verdict = rmgr == RmgrId.Sequence
            ? CompareSequences(kind?.Increment, redone, theirs)
            : CompareMasked(rmgr, key.Block, redone, theirs, ref at);
        return kind is null && verdict != PageVerdict.Differs ? PageVerdict.UnknownRelation : verdict;
    }

    private static PageVerdict CompareMaps(ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs, ref int at)
    {
        var ourBits = redone[BufferMask.HeaderSize..];
        var theirBits = theirs[BufferMask.HeaderSize..];

        // A map's page gets its header without WAL, so the headers count only once both have bits.
        if (at < BufferMask.HeaderSize && ourBits.ContainsAnyExcept((byte)0) && theirBits.ContainsAnyExcept((byte)0))
        {
            return PageVerdict.Differs;
        }

        at = BufferMask.HeaderSize + ourBits.CommonPrefixLength(theirBits);
        return at == PageRedo.PageSize ? PageVerdict.Same : PageVerdict.MapBitsDiffer;
    }

    /// <summary>Judges a server's page for which the WAL has produced only zeros.</summary>
    private static PageVerdict CompareWithNothing(RelationKind? kind, ReadOnlySpan<byte> theirs)
    {
        if (BufferMask.LsnOf(theirs) >= FirstRealLsn)
        {
            return PageVerdict.Differs;
        }

        // PostgreSQL initializes a new page without WAL, and treats a page of zeros as such a page.
        int special = BufferMask.Special(theirs, 0);
        if (special >= 0 && BufferMask.MaxOffset(theirs) == 0 && !theirs[BufferMask.HeaderSize..special].ContainsAnyExcept((byte)0))
        {
            return PageVerdict.Same;
        }

        return kind is { IsBuilt: true } ? PageVerdict.Differs : PageVerdict.NotLoggedYet;
    }

    private static PageVerdict CompareSequences(long? increment, ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs)
    {
        if (!SequenceValues.TryRead(redone, theirs, out var ours, out var server) || ours.IsCalled != server.IsCalled)
        {
            return PageVerdict.Differs;
        }

        if (increment is not { } step)
        {
            return PageVerdict.UnknownRelation;
        }

        // Values are handed out without WAL only up to the end of the last reservation, which is thus the same on both sides.
        if (ours.EndOfReservation(step) != server.EndOfReservation(step))
        {
            return PageVerdict.Differs;
        }

        return ours.Reserved > server.Reserved ? PageVerdict.SequenceBehind : PageVerdict.Same;
    }

    private static PageVerdict CompareMasked(byte rmgr, uint block, ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs, ref int at)
    {
        Span<byte> a = stackalloc byte[PageRedo.PageSize];
        Span<byte> b = stackalloc byte[PageRedo.PageSize];
        redone.CopyTo(a);
        theirs.CopyTo(b);
        try
        {
            PageMask.Apply(rmgr, a, block);
            PageMask.Apply(rmgr, b, block);
            UnloggedHints.Hide(rmgr, a, block);
            UnloggedHints.Hide(rmgr, b, block);
        }
        catch (InvalidPageException)
        {
            return PageVerdict.Differs;
        }

        at = a.CommonPrefixLength(b);
        if (at < PageRedo.PageSize)
        {
            return Classify(rmgr, a, b);
        }

        at = UnloggedHints.FirstOnlyInRedo(rmgr, redone, theirs);
        if (at == PageRedo.PageSize && rmgr == RmgrId.Gist)
        {
            at = IndexMasks.FirstGistSplitDifference(redone, theirs);
        }

        return at < PageRedo.PageSize ? PageVerdict.Differs : PageVerdict.Same;
    }

    /// <summary>Classifies the difference between two masked pages. It modifies the pages.</summary>
    private static PageVerdict Classify(byte rmgr, Span<byte> redone, Span<byte> theirs)
    {
        if (rmgr == RmgrId.Generic)
        {
            BufferMask.ClearGap(redone);
            BufferMask.ClearGap(theirs);
            return redone.SequenceEqual(theirs) ? PageVerdict.UnknownGap : PageVerdict.Differs;
        }

        var flagged = HeapVisibilityBits.IsAllVisible(redone) ? PageVerdict.AllVisibleInRedo : PageVerdict.AllVisibleOnServer;
        redone[BufferMask.FlagsAt] ^= BufferMask.AllVisible;
        return rmgr == RmgrId.Heap && redone.SequenceEqual(theirs) ? flagged : PageVerdict.Differs;
    }
}
