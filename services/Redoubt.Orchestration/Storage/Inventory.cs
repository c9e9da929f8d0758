using Redoubt.Control.History;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Protocol.Configurations;
using Redoubt.Wal;

namespace Redoubt.Orchestration.Storage;

/// <summary>
/// Lists the holdings of one volume (its present state, snapshots, branches and unarchived WAL) and, by shard, the copies that have each
/// (docs/decisions/0227). The status, the alerts and all code that gives up a disk or a volume consult it. It does no I/O.
/// </summary>
internal sealed class Inventory
{
    private readonly IReadOnlyList<InventoryCopy> _copies;
    private readonly int _writeQuorum;

    /// <param name="copies">All, by index.</param>
    public Inventory(IReadOnlyList<InventoryCopy> copies, int writeQuorum)
    {
        (_copies, _writeQuorum) = (copies, writeQuorum);
        var count = new HolderCount(copies);
        Root = count.Root;
        Others = [.. count.Pinned(writeQuorum), .. count.UnarchivedWal()];
        Incomplete =
        [
            .. Others.Where(h => h.IsLost || h.Lacking.Count > 0 || h.Stall is not null)
                .OrderByDescending(h => h.IsLost).ThenBy(h => h.Holders).ThenBy(h => h.Name, StringComparer.Ordinal),
        ];
        Pages = PagePlacement.Of(
        [
            .. copies.Select((c, i) => new PagePlacement.Copy(c.Name, c.Zone, c.Segments is [var first, ..] ? first : null, Lacks(i))
            {
                HasEverything = shard => Others.All(h => h.IsLost || h.Kind == HoldingKinds.Wal || h.Current[shard].Contains(i)),
            }),
        ]);
    }

    /// <summary>The volume's present state.</summary>
    public Holding Root { get; }

    /// <summary>Its snapshots, its branches, and its WAL that is not archived yet.</summary>
    public IReadOnlyList<Holding> Others { get; }

    /// <summary>Those of <see cref="Others"/> that are lost or stalled, or that a serving copy lacks. The worst is first.</summary>
    public IReadOnlyList<Holding> Incomplete { get; }

    /// <summary>The layout of its pages. Null: the volume cannot be divided, or no copy says what it holds.</summary>
    public PagePlacement? Pages { get; }

    /// <summary>True when every copy has its own part of everything that is not lost.</summary>
    public bool IsWhole => _copies.Index().All(copy => copy.Item.Answers && !Lacks(copy.Index)
        && copy.Item.Segments.All(s => s is { State: SegmentStates.Complete, Hydrating: null }));

    /// <summary>The names of the branches whose backups may lack WAL that a copy has.</summary>
    public IEnumerable<string> UnarchivedBranches =>
        _copies.SelectMany(copy => copy.Report?.Holdings ?? []).Where(h => h.AwaitsBackup).Select(h => h.Name).Distinct();

    /// <summary>Why a new primary could not serve the volume now, as a clause; null: it could.</summary>
    public string? AgainstNewPrimary => this switch
    {
        _ when _copies.Count(copy => copy.Answers) < _writeQuorum => "no write quorum of its storage answers",
        { Root.Holders: 0 } => "some of its pages have no current holder",
        _ => null,
    };

    /// <summary>The worst of <see cref="Incomplete"/>, as a clause; null: there is none.</summary>
    public string? Shortage => Incomplete switch
    {
        [] => null,
        [var only] => only.Message,
        [var first, var second] => $"{first.Message}; {second.Message}",
        _ => $"{Incomplete[0].Message}; {Incomplete.Count - 1} more are incomplete or lost",
    };

    /// <param name="nodes">The node of each copy, by index. Null when all copies run on one machine.</param>
    /// <param name="isCutOff">Whether the primary's WAL does not reach the copy with an index.</param>
    public FaultTolerance Tolerance(IReadOnlyList<string?>? nodes, Predicate<int> isCutOff) => FaultTolerance.Of(
        [.. _copies.Select((copy, i) => new FaultTolerance.Place(copy.Name, nodes?[i], copy.Zone, copy.IsIntact && !isCutOff(i)))],
        hasNodes: nodes is not null, _writeQuorum, [Root, .. Others]);

    /// <summary>A snapshot by its id, or a branch by its volume id; null: too few copies know it.</summary>
    public Holding? Find(string id) => Others.FirstOrDefault(holding => holding.Id.Length > 0 && holding.Id == id);

    /// <summary>True while a copy has yet to get a branch or a snapshot that is not lost.</summary>
    /// <remarks>The copy's own report is consulted too, because it covers branches that are temporary or being created.</remarks>
    public bool Lacks(int copy) =>
        Incomplete.Any(h => h is { IsLost: false, Kind: not HoldingKinds.Wal } && h.Lacking.Contains(_copies[copy].Name))
        || (_copies[copy].HasIncompleteBranches && !Incomplete.Any(h => h.IsLost));

    /// <summary>
    /// True when a copy's disk can be given up: everything that it may hold has at least <paramref name="others"/> current holders on other
    /// copies, in each shard.
    /// </summary>
    /// <remarks>The caller must check the write quorum. With full copies, that check covers the volume's present state.</remarks>
    public bool CanSpare(int copy, int others = PageLayouts.Holders - 1) =>
        Pages?.CanSpare(copy, others) != false && Needing(copy, others) is null;

    /// <summary>The first of <see cref="Others"/> that would have too few holders without a copy; null: none.</summary>
    public Holding? Needing(int copy, int others = PageLayouts.Holders - 1) => Others.FirstOrDefault(holding => !holding.IsLost
        && holding.Possible.Index().Any(shard => shard.Item.Contains(copy)
            && (holding.Kind == HoldingKinds.Wal || Pages?.MayHold(copy, shard.Index) != false)
            && holding.Current[shard.Index].Count(holder => holder != copy) < others));

    /// <summary>True when the archive can be restored, and has all WAL that a write quorum has, of branches too.</summary>
    /// <param name="last">The volume's last state, if known. A killed primary can leave WAL on a quorum that never gets durable.</param>
    public bool IsArchived(Lsn? last = null) => _copies.Any(copy => copy.Answers) && !UnarchivedBranches.Any()
        && _copies.SelectMany(copy => copy.Segments).GroupBy(segment => segment.Group).All(group =>
        {
            // A copy that does not answer, or that has a new disk, may have had more.
            List<Lsn> ends = [.. _copies.Where(copy => copy.IsIntact).SelectMany(copy => copy.Segments).Where(s => s.Group == group.Key)
                .Select(s => Lsn.Parse(s.Scl ?? "0/0")).Order()];

            // A write quorum cannot have WAL beyond ends[rank]. With six copies and a quorum of four, that is the third lowest end.
            int rank = _copies.Count - _writeQuorum;
            return group.Any(s => s.Archive is { IsWriter: true, LagMs: 0, Window.To: not null } archive
                && ((rank < ends.Count && Lsn.Parse(archive.End ?? "0/0") >= ends[rank]) || Lsn.Parse(archive.At ?? "0/0") >= last));
        });

    /// <summary>How much of the wanted history window a write quorum, and two holders of each shard, can pin.</summary>
    public WindowSummary History(TimeSpan window) => Summarize(window, report => report?.History);

    /// <summary>How far back a cluster without a history window can pin. Null while too few copies report their earliest point.</summary>
    public HistoryStatus? Reach() => Summarize(TimeSpan.Zero, report => report?.Reach).Status is { FromLsn: not null } found
        ? new HistoryStatus { Window = HistorySpec.Off, FromLsn = found.FromLsn, FromTime = found.FromTime }
        : null;

    private WindowSummary Summarize(TimeSpan window, Func<StorageReport?, HistoryReport?> part) => WindowSummary.Of(
        window, _writeQuorum, _copies.Select(copy => part(copy.Report)),
        Pages is { IsDivided: true } ? Root.Current.Select(holders => holders.Select(copy => part(_copies[copy].Report))) : []);
}
