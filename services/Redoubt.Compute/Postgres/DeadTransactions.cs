using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Transactions that died with the compute before. Nobody rolls them back, and what they had made would stay in storage for ever: so the log says, in PostgreSQL's
/// own words, that it is gone (docs/decisions/0043).
/// </summary>
internal static class DeadTransactions
{
    private const int PerByte = 4;

    /// <summary>Relations and databases (as relation 0) by the transaction that made them, which provably has not committed and never will.</summary>
    /// <param name="data">As of the end of the log.</param>
    /// <param name="readPages">For pg_xact and pg_class; it fills the array.</param>
    /// <remarks>Blocks. Storage's list is no proof: a volume that release 0.3.0 has restored can list files that are decided.</remarks>
    public static IReadOnlyList<(uint Xid, RelFileLocator[] Made)> Find(BootstrapData data, Action<PageKey, byte[]> readPages)
    {
        var pages = new Dictionary<uint, byte[]>();
        var (control, files) = (ControlState.Decode(data.Control.Span), data.Files.ToLookup(file => file.Path, file => file.Contents));
        var dead = data.Undecided.GroupBy(u => u.Xid, u => u.Rel).Where(g => HasStatus(g.Key) && !IsCommitted(g.Key) && !g.Any(IsPrepared)).ToList();

        // A rewrite of a mapped catalog takes effect with the map's record, before its commit: RelationPreserveStorage, catalog/storage.c.
        var mapped = dead.SelectMany(made => made).Select(rel => rel.Database).Distinct().SelectMany(MappedIn).ToHashSet();

        // Storage infers the transaction of some files from a lock's OID, which after a wraparound can be another relation's.
        var relations = dead.Where(made => made.All(rel => rel.RelNumber != 0)).SelectMany(made => made);
        var kept = relations.GroupBy(rel => rel.DbOid).SelectMany(InUse).Concat(mapped).ToHashSet();
        return [.. dead.Select(g => (g.Key, g.Where(rel => !kept.Contains(rel)).ToArray()))];

        IEnumerable<RelFileLocator> InUse(IGrouping<uint, RelFileLocator> made)
        {
            var byNumber = made.ToLookup(rel => rel.RelNumber);
            return from folder in data.Databases
                   where folder.Oid == made.Key
                   let database = new DatabaseId(folder.SpcOid, folder.Oid)
                   from map in files[RelPath.RelationMap(control.Version, database)]
                   let catalog = new RelFileLocator(database, RelationMap.Parse(map.Span).GetValueOrDefault(ClassRows.Oid))
                   from row in ClassRows.Read(catalog, data.Forks.BlocksOf(catalog, Fork.Main), readPages)
                   from rel in byNumber[row.File]
                   where !HasStatus(row.Xmin) || IsCommitted(row.Xmin)
                   select rel;
        }

        IEnumerable<RelFileLocator> MappedIn(DatabaseId database) => files[RelPath.RelationMap(control.Version, database)]
            .SelectMany(map => RelationMap.Parse(map.Span).Values).Select(number => new RelFileLocator(database, number));

        // Where pg_xact is truncated it reads as zeros, which say "in progress".
        bool HasStatus(uint xid) => xid != 0 && xid - control.OldestXid < (uint)control.NextFullXid - control.OldestXid;

        // A prepared transaction's state lists the files that its rollback would drop. A chance match only keeps a file.
        bool IsPrepared(RelFileLocator rel) =>
            data.Prepared.Exists(p => p.State.Span.IndexOf(MemoryMarshal.AsBytes<uint>([rel.SpcOid, rel.DbOid, rel.RelNumber])) >= 0);

        bool IsCommitted(uint xid)
        {
            const uint PerPage = PerByte * PageRedo.PageSize;
            if (!pages.TryGetValue(xid / PerPage, out byte[]? page))
            {
                pages[xid / PerPage] = page = new byte[PageRedo.PageSize];
                readPages(new PageKey(default, Fork.SlruXact, xid / PerPage), page);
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
