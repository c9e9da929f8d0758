using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Wal;

namespace Redoubt.Orchestration.Storage;

/// <summary>
/// Works out from the copies' reports which copies have each <see cref="Holding"/>: the volume, a snapshot, a branch, or unarchived WAL.
/// For each shard it finds the current holders, which have all of the holding, and the possible holders, which may have a part. A holding
/// is lost only when some shard has no possible holder.
/// </summary>
internal sealed class HolderCount
{
    /// <summary>The lag up to which a copy counts as current. Under load every copy lags a little, and the others keep that WAL.</summary>
    private const long UsualLagBytes = 1 << 20;

    private static readonly int[] Shards = Partitions.All.ShardNumbers();
    private readonly IReadOnlyList<InventoryCopy> _copies;
    private readonly int[] _indexes;

    /// <summary>By holding id and copy index, the copy's report, or null if the copy does not list that holding.</summary>
    private readonly Dictionary<string, HoldingReport?[]> _reports = [];

    private readonly Dictionary<string, Holding> _counted = [];

    public HolderCount(IReadOnlyList<InventoryCopy> copies)
    {
        (_copies, _indexes) = (copies, [.. Enumerable.Range(0, copies.Count)]);
        foreach (int copy in _indexes)
        {
            foreach (var report in copies[copy].Report?.Holdings ?? [])
            {
                _reports.TryAdd(report.Id, new HoldingReport?[copies.Count]);
                _reports[report.Id][copy] = report;
            }
        }

        var possible = ByShard((copy, shard) => !copies[copy].Answers || copies[copy].Stores(shard));
        Root = new Holding(HoldingKinds.Volume, "", "", ByShard((copy, shard) => copies[copy].Serves(shard)), possible, [])
        {
            IsLost = Array.Exists(possible, holders => holders.Length == 0),
            IsBackedUp = copies.Any(copy => copy.Segments.Any(s => s.Archive is not null)),
        };
    }

    public Holding Root { get; }

    /// <summary>
    /// The snapshots and branches that may be on a write quorum; a copy that is not intact counts as having them. One that is on fewer
    /// copies is deleted or unfinished.
    /// </summary>
    public IEnumerable<Holding> Pinned(int writeQuorum) => _reports
        .Where(pair => !Array.Exists(pair.Value, report => report?.IsHidden == true)
            && _indexes.Count(copy => pair.Value[copy] is not null || !_copies[copy].IsIntact) >= writeQuorum)
        .Select(pair => Count(pair.Key));

    /// <summary>
    /// Returns one holding for the WAL that waits to be archived, if there is any. Returns none if no copy has that WAL any more: the
    /// archive then has a gap, which it reports itself.
    /// </summary>
    public IEnumerable<Holding> UnarchivedWal()
    {
        var ends = _copies.SelectMany(copy => copy.Segments).GroupBy(s => s.Group, s => Lsn.Parse(s.Archive?.End ?? "0/0"))
            .ToDictionary(group => group.Key, group => group.Max());
        bool Keeps(int copy) => _copies[copy].Segments.All(s => s.LogStart is null || Lsn.Parse(s.LogStart) <= ends[s.Group]);

        bool waits = _copies.Any(copy => copy.Segments.Any(s => s.Archive is { LagMs: > 0 } or { Problem: not null }));
        var current = ByShard((copy, _) => _copies[copy].IsIntact && Keeps(copy));
        return waits && ends.Values.All(end => end.IsValid) && _indexes.Any(Keeps)
            ? [new(HoldingKinds.Wal, "", "", current, ByShard((copy, _) => Keeps(copy)), Names(copy => !Keeps(copy)))]
            : [];
    }

    /// <summary>True when the copies together have all WAL of a branch after a position.</summary>
    private static bool HaveWalAfter(long position, List<BranchStoreReport> logs)
    {
        // Extends the position through the logs that overlap or touch it. A log that starts beyond the result means a gap.
        long reach = logs.OrderBy(log => log.WalStart)
            .Aggregate(position, (end, log) => log.WalStart <= end ? Math.Max(end, log.WalEnd) : end);
        return logs.TrueForAll(log => log.WalStart <= reach);
    }

    /// <summary>
    /// Whether a copy has a branch's WAL, except for the usual lag. The reports differ in age, so a copy that has a writer is compared only
    /// with the durable LSN that this writer has sent it.
    /// </summary>
    private static bool IsUpToDate(BranchStoreReport? store, List<BranchStoreReport> logs)
    {
        long end = store?.WalEnd ?? 0;
        return store is { HasWriter: true }
            ? store.WalDurable - end <= UsualLagBytes
            : logs.TrueForAll(log => log.WalDurable - end <= UsualLagBytes) && HaveWalAfter(end, logs);
    }

    /// <summary>Finds the holders of one snapshot or branch. They must also hold its parent, which is therefore counted first.</summary>
    private Holding Count(string id)
    {
        if (_counted.TryGetValue(id, out var known))
        {
            return known;
        }

        var reports = _reports[id];
        var any = reports.First(report => report is not null)!;
        var parent = any.Parent is { } parentId && _reports.ContainsKey(parentId) ? Count(parentId) : Root;
        List<BranchStoreReport> logs = [.. reports.Select(report => report?.Store).OfType<BranchStoreReport>()];
        bool isAnyLogUnknown = Array.Exists(reports, report => report is { IsRepairing: true, Store: null });

        // A copy that answers but does not list the holding is complete if it has the page versions and lacks none of the WAL.
        bool IsComplete(int copy) => reports[copy] switch
        {
            { } report => report is { LacksPin: false, IsRepairing: false } && IsUpToDate(report.Store, logs),
            _ when !_copies[copy].Answers => true,
            _ => (parent != Root || _copies[copy].KeepsVersionsAt(any.Lsn)) && IsUpToDate(null, logs),
        };

        bool Stores(int copy, int shard) => reports[copy]?.Store?.Shards.Contains(shard) != false;

        // The versions at the pin and a branch's own rows are repaired separately, so they may come from different copies.
        bool MayHavePin(int copy, int shard) => parent.Possible[shard].Contains(copy) && reports[copy]?.LacksPin != true;

        bool MayHaveRows(int copy, int shard) => Root.Possible[shard].Contains(copy) && Stores(copy, shard)
            && (reports[copy]?.Store is not { } store || isAnyLogUnknown || IsUpToDate(store, logs) || HaveWalAfter(store.WalEnd, logs));

        var current = ByShard((copy, shard) => parent.Current[shard].Contains(copy) && IsComplete(copy) && Stores(copy, shard));
        var possible = ByShard((c, shard) => MayHavePin(c, shard) || (any.Kind == HoldingKinds.Branch && MayHaveRows(c, shard)));

        // A copy that is still fetching an added shard for a layout change is lacking only if that shard has too few holders.
        var lacking = Names(copy => !IsComplete(copy) || parent.Lacking.Contains(_copies[copy].Name)
            || Shards.Any(shard => _copies[copy].IsAssigned(shard) && _copies[copy].Serves(shard) && !Stores(copy, shard)
                && current[shard].Length < PageLayouts.Holders));

        // Nothing is declared lost while the volume itself lacks a shard: that shard may return from the archive with its pins.
        bool isJudged = Root.Holders > 0 && _copies.All(copy => copy.Answers);
        bool isOnNoCopy = ByShard(MayHavePin).Concat(ByShard(MayHaveRows)).Any(holders => holders.Length == 0);
        return _counted[id] = new Holding(any.Kind, id, any.Name, current, possible, lacking)
        {
            IsLost = isJudged && (parent.IsLost || isOnNoCopy),
            Stall = reports.Select(report => report?.Stall).FirstOrDefault(stall => stall is not null) ?? parent.Stall,
            IsBackedUp = any.IsBackedUp || (parent != Root && parent is { IsLost: true, IsBackedUp: true }),
        };
    }

    /// <summary>Lists, for each shard, the indexes of the copies for which <c>has(copy, shard)</c> is true.</summary>
    private int[][] ByShard(Func<int, int, bool> has) =>
        Array.ConvertAll(Shards, shard => Array.FindAll(_indexes, copy => has(copy, shard)));

    private string[] Names(Func<int, bool> lacks) =>
        [.. _indexes.Where(copy => _copies[copy].IsIntact && lacks(copy)).Select(copy => _copies[copy].Name)];
}
