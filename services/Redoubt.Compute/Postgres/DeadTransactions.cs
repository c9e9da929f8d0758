using Redoubt.Compute.Cache;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Transactions that died with the compute before. Nobody rolls them back, and what they had made would stay in storage for ever: so the log says, in PostgreSQL's
/// own words, that it is gone (docs/decisions/0043).
/// </summary>
internal static class DeadTransactions
{
    private const int PerByte = 4;

    /// <summary>Relations and databases (as relation 0) by the transaction that made them. One that pg_xact knows as committed is none of them, whatever else was said.</summary>
    /// <param name="data">As of the end of the log.</param>
    /// <param name="fetcher">For pg_xact.</param>
    /// <remarks>Blocks.</remarks>
    public static IReadOnlyList<(uint Xid, RelFileLocator[] Made)> Find(BootstrapData data, PageFetcher fetcher)
    {
        var pages = new Dictionary<uint, byte[]>();
        var (version, files) = (ControlState.Decode(data.Control.Span).Version, data.Files.ToLookup(file => file.Path, file => file.Contents));
        return [.. data.Undecided.Where(u => u.Xid != 0 && !IsCommitted(u.Xid)).GroupBy(u => u.Xid, u => u.Rel)
            .Select(g => (g.Key, g.Where(rel => !IsMapped(rel)).ToArray()))];

        // A rewrite of a mapped catalog takes effect with the map's record, before its commit: RelationPreserveStorage, catalog/storage.c.
        bool IsMapped(RelFileLocator rel) =>
            files[RelPath.RelationMap(version, rel.Database)].Any(map => RelationMap.Parse(map.Span).ContainsValue(rel.RelNumber));

        bool IsCommitted(uint xid)
        {
            const uint PerPage = PerByte * PageRedo.PageSize;
            if (!pages.TryGetValue(xid / PerPage, out byte[]? page))
            {
                pages[xid / PerPage] = page = new byte[PageRedo.PageSize];
                fetcher.Get(new PageKey(default, Fork.SlruXact, xid / PerPage), 1, page);
            }

            // TRANSACTION_STATUS_COMMITTED 1, TRANSACTION_STATUS_SUB_COMMITTED 3, access/clog.h
            return (page[xid % PerPage / PerByte] >> (int)(2 * (xid % PerByte)) & 1) != 0;
        }
    }

    /// <summary>What the log has to say, one record after the other: each continues the log where the one before has moved the counters.</summary>
    public static IEnumerable<MadeRecord> RollBack(IEnumerable<(uint Xid, RelFileLocator[] Made)> dead, ControlState control)
    {
        foreach (var (xid, made) in dead)
        {
            var databases = made.Where(r => r.RelNumber == 0).Select(r => r.Database).ToHashSet();
            foreach (var database in databases)
            {
                yield return Rollback.OfDatabase(control, database);
            }

            // Without an abort, storage would list the files that stay as undecided for ever.
            foreach (var some in made.Length == 0 ? [[]] : made.Where(r => !databases.Contains(r.Database)).Chunk(Rollback.MostRelations))
            {
                yield return Rollback.OfTransaction(control, xid, some, DateTimeOffset.UtcNow);
            }
        }
    }
}
