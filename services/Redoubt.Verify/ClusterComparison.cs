using System.Globalization;
using Redoubt.Local.Verify.Pages;
using Redoubt.Wal;

namespace Redoubt.Verify;

/// <summary>
/// Compares every page and fork size that redo made with the files of a data directory after a clean shutdown.
/// </summary>
/// <remarks>
/// With the files of the primary that wrote the log, <see cref="PageComparison"/> decides, and what a stock server does not log is
/// not checked. With the files of a standby, which had nothing but the same log, pages must be equal but for unused space, and for one
/// flag: PostgreSQL's redo of GiST <c>DELETE</c> sets <c>F_TUPLES_DELETED</c> where the primary (gistprunepage) does not; redo here follows
/// the primary, whose page is in the log's images.
/// </remarks>
public sealed class ClusterComparison
{
    internal const string CopiedVisibilityMap = "stock PostgreSQL's WAL lacks the visibility map bits of a database copied with wal_log";
    internal const string CopiedRangeMap = "stock PostgreSQL's WAL lacks the BRIN range map entries of a database copied with wal_log";
    internal const string CopiedSequence = "stock PostgreSQL's WAL lacks up to 32 values after a used sequence gets a new file";
    internal const string GenericInitFork = "stock PostgreSQL's WAL lacks an init fork that an extension writes with generic WAL";

    private const int MaxMessages = 50;

    private readonly ClusterState _ours;
    private readonly RelationKinds _kinds;
    private readonly bool _exact;
    private readonly NotChecked _notChecked;
    private readonly byte[] _theirPage = new byte[PageRedo.PageSize];
    private readonly byte[] _ourPage = new byte[PageRedo.PageSize];

    private ClusterComparison(ClusterState ours, RelationKinds kinds, NotChecked notChecked, bool exact)
    {
        _ours = ours;
        _kinds = kinds;
        _exact = exact;
        _notChecked = notChecked;
    }

    /// <summary>Pages compared.</summary>
    public long Pages { get; private set; }

    /// <summary>Pages, sizes and files that differ.</summary>
    public long Differences { get; private set; }

    /// <summary>The first differences, one sentence each.</summary>
    public List<string> Messages { get; } = [];

    /// <summary>Compares with the primary that wrote the log or, if <paramref name="exact"/>, with a standby that replayed it.</summary>
    internal static ClusterComparison Run(ClusterState ours, string dataFolder, RelationKinds kinds, NotChecked notChecked, bool exact)
    {
        var comparison = new ClusterComparison(ours, kinds, notChecked, exact);
        comparison.Run(dataFolder);
        return comparison;
    }

    internal void Differs(string message)
    {
        Differences++;
        if (Messages.Count < MaxMessages)
        {
            Messages.Add(message);
        }
    }

    private void Run(string dataFolder)
    {
        var forks = RelationFile.Enumerate(dataFolder)
            .Where(file => !file.IsTemporary)
            .GroupBy(file => (file.Rel, file.Fork))
            .ToDictionary(group => group.Key, group => group.OrderBy(file => file.FirstBlock).ToList());
        foreach (var ((rel, fork), files) in forks)
        {
            CompareFork(rel, fork, files);
        }

        foreach (var rel in _ours.Pages.Relations)
        {
            for (Fork fork = Fork.Main; fork <= Fork.Init; fork++)
            {
                if (WhyNotChecked(rel, fork) is null && _ours.Pages.Blocks(rel, fork) > 0 && !forks.ContainsKey((rel, fork)))
                {
                    Differs($"{Describe(rel)} {fork}: redo has {_ours.Pages.Blocks(rel, fork)} blocks, PostgreSQL has no file.");
                }
            }
        }
    }

    private void CompareFork(in RelFileLocator rel, Fork fork, List<RelationFile> files)
    {
        uint theirBlocks = files.Aggregate(0u, (sum, file) => sum + (uint)(new FileInfo(file.Path).Length / PageRedo.PageSize));
        if (WhyNotChecked(rel, fork) is { } reason)
        {
            _notChecked.Add(NotChecked.Pages, reason, theirBlocks);
            return;
        }

        uint ourBlocks = _ours.Pages.Blocks(rel, fork) ?? 0;
        if (ourBlocks > theirBlocks || (_exact && ourBlocks != theirBlocks))
        {
            Differs($"{Describe(rel)} {fork}: redo has {ourBlocks} blocks, PostgreSQL {theirBlocks}.");
        }

        foreach (var file in files)
        {
            using var stream = File.OpenRead(file.Path);
            for (uint block = file.FirstBlock; stream.ReadAtLeast(_theirPage, _theirPage.Length, throwOnEndOfStream: false) == _theirPage.Length; block++)
            {
                ComparePage(new PageKey(rel, fork, block));
            }
        }
    }

    private void ComparePage(in PageKey key)
    {
        var page = _ours.Pages.Find(key);
        if (page.IsEmpty)
        {
            _ourPage.AsSpan().Clear();
        }
        else
        {
            page.CopyTo(_ourPage);
        }

        var kind = _kinds.FindAnywhere(key.Rel);
        int at;
        var verdict = _exact ? CompareExactly(key, kind, out at) : PageComparison.Compare(key, kind, _ourPage, _theirPage, out at);
        if (verdict != PageVerdict.Same && (PageComparison.ReasonOf(verdict) ?? WhatStockOmits(key, kind, verdict)) is { } reason)
        {
            _notChecked.Add(NotChecked.Pages, reason);
            return;
        }

        Pages++;
        if (verdict != PageVerdict.Same)
        {
            Differs(string.Create(
                CultureInfo.InvariantCulture,
                $"{Describe(key.Rel)} {key.Fork} block {key.Block}: first difference at byte {at}, redo 0x{_ourPage[at]:X2}, PostgreSQL 0x{_theirPage[at]:X2}; page LSN {BufferMask.LsnOf(_ourPage)}, PostgreSQL's {BufferMask.LsnOf(_theirPage)}."));
        }
    }

    /// <summary>Masks both pages in place.</summary>
    private PageVerdict CompareExactly(in PageKey key, RelationKind? kind, out int at)
    {
        at = _ourPage.AsSpan().CommonPrefixLength(_theirPage);
        if (at == PageRedo.PageSize)
        {
            return PageVerdict.Same;
        }

        if (key.Fork == Fork.VisibilityMap)
        {
            return PageVerdict.Differs;
        }

        byte rmgr = kind?.Rmgr ?? PageOwner.Rmgr(_theirPage, key.Block);
        if (PageMask.HasUnusedSpace(rmgr, _theirPage, key.Block))
        {
            BufferMask.ClearGap(_ourPage);
            BufferMask.ClearGap(_theirPage);
        }

        if (rmgr == RmgrId.Gist)
        {
            HideTuplesDeleted(_ourPage, _theirPage);
        }

        at = _ourPage.AsSpan().CommonPrefixLength(_theirPage);
        if (at < PageRedo.PageSize)
        {
            return PageVerdict.Differs;
        }

        return kind is null ? PageVerdict.UnknownRelation : PageVerdict.Same;
    }

    /// <summary>Explains a difference from a stock primary's page by what its WAL lacks; null if nothing does.</summary>
    private string? WhatStockOmits(in PageKey key, RelationKind? kind, PageVerdict verdict)
    {
        if (_exact)
        {
            return null;
        }

        if (verdict == PageVerdict.SequenceBehind)
        {
            return CopiedSequence;
        }

        if (_ours.CopiedMaps.Explains(key, _ourPage, _theirPage))
        {
            return key.Fork == Fork.VisibilityMap ? CopiedVisibilityMap : CopiedRangeMap;
        }

        // GenericXLogStart logs nothing for an unlogged relation, and so leaves the page without an LSN.
        bool isNeverLogged = _ours.Pages.Find(key).IsEmpty && !BufferMask.LsnOf(_theirPage).IsValid;
        return key.Fork == Fork.Init && kind is { Rmgr: RmgrId.Generic } && isNeverLogged ? GenericInitFork : null;
    }

    private string? WhyNotChecked(in RelFileLocator rel, Fork fork) => fork switch
    {
        Fork.FreeSpaceMap => PageComparison.FreeSpaceMaps,
        Fork.Init => null,

        // Only unlogged relations have an init fork.
        _ => (_kinds.Find(rel)?.Logged ?? (_ours.Pages.Blocks(rel, Fork.Init) is null)) ? null : PageComparison.Unlogged,
    };

    private string Describe(in RelFileLocator rel) => _kinds.Find(rel) is { } kind ? $"{rel} ({kind.Name}, {RmgrNames.Rmgr(kind.Rmgr)})" : $"{rel}";

    private static void HideTuplesDeleted(ReadOnlySpan<byte> ours, Span<byte> theirs)
    {
        const int opaqueSize = 16, flagsAt = 12, tuplesDeleted = 4;
        int opaque = BufferMask.Special(theirs, opaqueSize);
        if (opaque >= 0)
        {
            // Either side may have it alone: a standby of 17.12 or 18.7 never sets it, and redo does as the earlier primaries did.
            int flag = BufferMask.U16(ours, opaque + flagsAt) & tuplesDeleted;
            BufferMask.PutU16(theirs, opaque + flagsAt, (BufferMask.U16(theirs, opaque + flagsAt) & ~tuplesDeleted) | flag);
        }
    }
}
