using Redoubt.History.Changes;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>Reads one database's <see cref="PastCatalog"/> at any LSN from storage's pages, without PostgreSQL.</summary>
/// <param name="database">Its OID; 0: only the names of databases are wanted.</param>
/// <param name="withSequences">Sequences count as tables.</param>
internal sealed class CatalogReader(HistoryCopies copies, PgVersion version, uint database, bool withSequences = false)
{
    // OIDs, and offsets of columns (catalog/pg_class.h, pg_database.h, pg_inherits.h, pg_largeobject.h, pg_namespace.h).
    private const uint Class = 1259, Databases = 1262, Inherits = 2611, LargeObjects = 2613, Namespaces = 2615, FirstNormalOid = 16384;
    private const uint ClassByOid = 2662, ClassByFile = 3455, InheritsByChild = 2680, NamespacesByOid = 2685;
    private const uint ClassByName = 2663, InheritsByParent = 2187, NamespacesByName = 2684;
    private const int DatTablespace = 92, InhParent = 4, RelNamespace = 68, RelFilenode = 88, RelTablespace = 92;

    private readonly PastFiles _files = new(copies);

    /// <summary>Offsets of columns of <c>pg_class</c>. Since PostgreSQL 18, <c>relallfrozen</c> comes before them.</summary>
    private readonly (int Persistence, int Kind, int IsPartition) _class = version >= PgVersion.Pg18 ? (118, 119, 131) : (114, 115, 127);
    private uint _databaseXmin;

    /// <summary>The size of <c>pg_class</c> at the last read.</summary>
    public uint ClassBlocks { get; private set; }

    public Task<PastCatalog> ReadAsync(ulong lsn, CancellationToken cancellation) => ReadAsync(lsn, wanted: null, cancellation);

    /// <summary>Reads the catalog with the wanted tables, or with all if that is null. The cost grows with the number of tables.</summary>
    public async Task<PastCatalog> ReadAsync(ulong lsn, TableKeys? wanted, CancellationToken cancellation)
    {
        await _files.MoveToAsync(lsn, cancellation);
        var global = new DatabaseId(RelPath.GlobalSpace, 0);
        var shared = await _files.MapAsync(RelPath.RelationMap(version, global), cancellation);
        var databases = await _files.RowsAsync(new RelFileLocator(global, shared.GetValueOrDefault(Databases)), cancellation);
        if (!databases.TryGetValue(database, out var row))
        {
            return new PastCatalog(databases, database, []);
        }

        if (row.Xmin != _databaseXmin)
        {
            _files.ForgetPages(database);
            _databaseXmin = row.Xmin;
        }

        var home = new DatabaseId(row.UInt32(DatTablespace), database);
        uint encoding = row.UInt32(PastCatalog.EncodingAt);
        return new PastCatalog(databases, database, await TablesAsync(home, encoding, wanted, cancellation));
    }

    /// <summary>In <c>pg_class</c>, a mapped catalog has no file number, and the database's default tablespace is 0.</summary>
    private async Task<HashSet<uint>> OidsAsync(
        TableKeys wanted, DatabaseId home, Dictionary<uint, uint> map, CancellationToken cancellation)
    {
        var byFile = new CatalogIndex(
            _files, new RelFileLocator(home, map[Class]), new RelFileLocator(home, map[ClassByFile]), RelTablespace, RelFilenode);
        var keys = wanted.Files.Select(file => new IndexKey(null, file.SpcOid == home.SpcOid ? 0 : file.SpcOid, file.RelNumber));
        var rows = await byFile.AliveAsync([.. keys], cancellation);
        var mapped = map.Keys.Where(oid => wanted.Files.Contains(new RelFileLocator(home, map[oid])));
        return [.. wanted.Oids, .. mapped, .. rows.Select(row => row.Oid)];
    }

    /// <summary>Adds the tables with this name, and then the descendants of all tables in the set.</summary>
    private async Task AddFamilyAsync(
        HashSet<uint> oids, (string? Schema, string Name) name, uint encoding, Func<uint, RelFileLocator> fileOf,
        CancellationToken cancellation)
    {
        List<IndexKey> keys = [new IndexKey(SqlNames.Encode(name.Name, encoding))];
        if (name.Schema is not null)
        {
            var schemas = await new CatalogIndex(_files, fileOf(Namespaces), fileOf(NamespacesByName))
                .AliveAsync([new IndexKey(SqlNames.Encode(name.Schema, encoding))], cancellation);
            keys = [.. schemas.SelectMany(schema => keys.Select(key => key with { Oids = [schema.Oid] }))];
        }

        var byName = new CatalogIndex(_files, fileOf(Class), fileOf(ClassByName), name.Schema is null ? [] : [RelNamespace]);
        oids.UnionWith((await byName.AliveAsync(keys, cancellation)).Select(row => row.Oid));
        var byParent = new CatalogIndex(_files, fileOf(Inherits), fileOf(InheritsByParent), InhParent);
        for (uint[] generation = [.. oids]; generation.Length > 0;)
        {
            generation = [.. (await byParent.AliveAsync(generation, cancellation)).Select(link => link.Oid).Where(oids.Add)];
        }
    }

    private async Task<List<PastTable>> TablesAsync(DatabaseId home, uint encoding, TableKeys? wanted, CancellationToken cancellation)
    {
        // The relation map is gone while a database is being dropped, because DROP DATABASE removes the files before it commits.
        var map = await _files.MapAsync(RelPath.RelationMap(version, home), cancellation);
        if (!map.TryGetValue(Class, out uint own))
        {
            return [];
        }

        var byOid = new CatalogIndex(_files, new RelFileLocator(home, own), new RelFileLocator(home, map[ClassByOid]), 0);
        uint[] needed = [Class, ClassByName, Namespaces, NamespacesByOid, NamespacesByName, Inherits, InheritsByChild, InheritsByParent];
        var system = PastFiles.Visible(await byOid.AliveAsync(needed, cancellation));
        ClassBlocks = _files.BlocksOf(new RelFileLocator(home, own));
        if (system.Count < needed.Length)
        {
            return [];
        }

        var byChild = new CatalogIndex(_files, FileOf(system[Inherits]), FileOf(system[InheritsByChild]), 0);
        var oids = wanted is null ? null : await OidsAsync(wanted, home, map, cancellation);
        if (wanted?.Family is { } name)
        {
            await AddFamilyAsync(oids!, name, encoding, oid => FileOf(system[oid]), cancellation);
        }

        var links = await byChild.AliveAsync(oids, cancellation);
        while (oids is not null && !oids.IsSupersetOf(links.Select(link => link.UInt32(InhParent))))
        {
            oids.UnionWith(links.Select(link => link.UInt32(InhParent)));
            links = await byChild.AliveAsync(oids, cancellation);
        }

        var classes = PastFiles.Visible(await byOid.AliveAsync(oids, cancellation));
        var schemas = PastFiles.Visible(await new CatalogIndex(_files, FileOf(system[Namespaces]), FileOf(system[NamespacesByOid]), 0)
            .AliveAsync(oids is null ? null : classes.Values.Select(row => row.UInt32(RelNamespace)), cancellation));
        var parents = links.ToLookup(link => link.Oid, link => link.UInt32(InhParent));
        return
        [
            .. classes.Values
                .Where(row => (char)row.Byte(_class.Kind) is 'r' or 'p' or 'm' or 't' || (withSequences && row.Byte(_class.Kind) == 'S'))
                .Where(row => row.Byte(_class.Persistence) != 't')
                .Select(row => new PastTable(
                    row,
                    schemas.TryGetValue(row.UInt32(RelNamespace), out var schema) ? schema : null,
                    FileOf(row),
                    row.Byte(_class.IsPartition) != 0 ? parents[row.Oid].FirstOrDefault() : 0,
                    [.. parents[row.Oid]],
                    IsListed: row.Byte(_class.Kind) != 't' && row.Oid is >= FirstNormalOid or LargeObjects)),
        ];

        RelFileLocator FileOf(HeapRow row) => new(
            row.UInt32(RelTablespace) is > 0 and var space ? space : home.SpcOid,
            database,
            row.UInt32(RelFilenode) is > 0 and var number ? number : map.GetValueOrDefault(row.Oid));
    }
}
