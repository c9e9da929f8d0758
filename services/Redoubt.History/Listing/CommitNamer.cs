using Redoubt.History.Changes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>Names the tables that commits changed, from the catalogs around each. The newest commit first is cheapest.</summary>
internal sealed class CommitNamer(HistoryCopies copies, PgVersion version)
{
    /// <summary>For more files than this, reading all tables is cheaper than looking each up.</summary>
    private const int MostLookedUp = 256;

    private readonly Dictionary<uint, CatalogReader> _readers = [];

    /// <summary>By database: the catalog that was read last.</summary>
    private readonly Dictionary<uint, Known> _last = [];

    /// <summary>Files that have turned out to be TOAST tables or catalogs, whose rows storage need not count.</summary>
    public HashSet<RelFileLocator> Unlisted { get; } = [];

    public CatalogReader ReaderOf(uint database) =>
        _readers.TryGetValue(database, out var reader) ? reader : _readers[database] = new CatalogReader(copies, version, database);

    public async Task<HistoryEntry> NameAsync(CommittedTransaction commit, CancellationToken cancellation)
    {
        // Files come and go only in commits that change a catalog.
        var known = await BeforeAsync(commit, cancellation);
        var (before, after) = (known.Catalog, known.Catalog);
        if (commit.Dropped.Count + commit.DroppedDatabases.Count > 0 || commit.Files.Any(f => before.WithFile(f.File.ToLocator()) is null))
        {
            var wanted = known.Wanted is { } keys ? keys with { Oids = [.. before.Tables.Select(table => table.Oid)] } : null;
            after = await ReaderOf(commit.Database).ReadAsync(commit.End, wanted, cancellation);
        }

        string database = before.DatabaseName(commit.Database) ?? (commit.Database == 0 ? "(unknown)" : $"(database {commit.Database})");
        var entry = new HistoryEntry(commit, database);
        entry.DroppedDatabases.AddRange(
            commit.DroppedDatabases.Distinct().Where(oid => after.DatabaseName(oid) is null).Select(before.DatabaseName).OfType<string>());
        AddRows(entry, before, after, copied: AddLosses(entry, before, after));
        return entry;
    }

    /// <returns>The new files of rewritten tables.</returns>
    private static HashSet<RelFileLocator> AddLosses(HistoryEntry entry, PastCatalog before, PastCatalog after)
    {
        var copied = new HashSet<RelFileLocator>();
        var tables = entry.Commit.Dropped.Select(file => before.WithFile(file.ToLocator())).OfType<PastTable>();
        foreach (var old in tables.Where(table => table.IsListed))
        {
            if (after.WithOid(old.Oid) is not { } now || now.File == old.File)
            {
                // A partitioned table has no file whose removal would show its drop.
                entry.Dropped.AddRange(before.Lineage(old).Where(t => t == old || after.WithOid(t.Oid) is null).Select(before.NameOf));
            }
            else if (entry.Commit.Locked.Contains(now.File.RelNumber) || now.File.SpcOid != old.File.SpcOid)
            {
                // A rewrite fills a transient table, whose OID is the new file's number, and locks it. TRUNCATE makes only a file.
                entry.Rewritten.Add(before.NameOf(old));
                copied.Add(now.File);
            }
            else
            {
                entry.Truncated.Add(before.NameOf(old));
            }
        }

        foreach (var names in (List<string>[])[entry.Dropped, entry.Truncated, entry.Rewritten])
        {
            string[] ordered = [.. names.Distinct().Order(StringComparer.Ordinal)];
            names.Clear();
            names.AddRange(ordered);
        }

        return copied;
    }

    private void AddRows(HistoryEntry entry, PastCatalog before, PastCatalog after, HashSet<RelFileLocator> copied)
    {
        var tables = new Dictionary<(uint Oid, RelFileLocator Unknown), TableRows>();
        foreach (var rows in entry.Commit.Files)
        {
            var file = rows.File.ToLocator();
            var table = before.WithFile(file) ?? after.WithFile(file);
            long inserted = copied.Contains(file) ? 0 : rows.Inserted;
            if (table is { IsListed: false })
            {
                Unlisted.Add(file);
            }
            else if (inserted + rows.Updated + rows.Deleted > 0 && (table is not null || !entry.Commit.Dropped.Contains(rows.File)))
            {
                var key = (table?.Oid ?? 0, table is null ? file : default);
                var sum = tables.GetValueOrDefault(key) ?? table switch
                {
                    null => new TableRows($"(file {file.RelNumber})", null, 0, 0, 0),
                    _ when before.WithOid(table.Oid) is { } old => NoRows(before, old),
                    _ => NoRows(after, table),
                };
                tables[key] = new(
                    sum.Name, sum.PartitionOf, sum.Inserted + inserted, sum.Updated + rows.Updated, sum.Deleted + rows.Deleted);
            }
        }

        entry.Tables.AddRange(tables.Values.OrderBy(table => table.Name, StringComparer.Ordinal));
    }

    private static TableRows NoRows(PastCatalog catalog, PastTable table) =>
        new(catalog.NameOf(table), table.Parent == 0 ? null : catalog.NameOf(catalog.Lineage(table).Last()), 0, 0, 0);

    private async Task<Known> BeforeAsync(CommittedTransaction commit, CancellationToken cancellation)
    {
        HashSet<RelFileLocator> files = [.. commit.Files.Select(rows => rows.File).Concat(commit.Dropped).Select(file => file.ToLocator())];
        var last = _last.GetValueOrDefault(commit.Database) is { } found && found.Since == commit.CatalogEnd ? found : null;
        if (last is not null && last.Wanted?.Files.IsSupersetOf(files) != false)
        {
            return last;
        }

        // If the catalog is unchanged and only lacks some files, it is read at the same LSN again, because those pages are cached.
        files.UnionWith(last?.Wanted?.Files ?? []);
        ulong lsn = last?.Lsn ?? commit.End - 1;
        var wanted = files.Count > MostLookedUp ? null : new TableKeys(files, []);
        var catalog = await ReaderOf(commit.Database).ReadAsync(lsn, wanted, cancellation);
        return _last[commit.Database] = new Known(commit.CatalogEnd, lsn, wanted, catalog);
    }

    /// <summary>A catalog, where and for which tables it was read, and the last change of any catalog before it.</summary>
    private sealed record Known(ulong Since, ulong Lsn, TableKeys? Wanted, PastCatalog Catalog);
}
