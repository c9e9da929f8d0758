using System.Buffers.Binary;
using Redoubt.Compute.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// Finds the relations that pg_upgrade reads: catalogs and sequences, but not pg_largeobject. A rewritten catalog has a file number like a
/// user's table, so the relation maps and pg_class are consulted. Dead rows count too, which at worst fetches an extra file.
/// </summary>
internal sealed class CatalogFiles
{
    private const uint FirstUserOid = 16384; // FirstNormalObjectId, access/transam.h
    private const uint Class = 1259, LargeObjects = 2613, LargeObjectIndex = 2683;
    private const uint Template0 = 4; // Template0DbOid, catalog/pg_database.h
    private const int FileNumberAt = 88; // relfilenode, catalog/pg_class.h

    private readonly HashSet<(uint Database, uint Number)> _named = [];
    private readonly HashSet<(uint Database, uint Number)> _classes = [];
    private readonly int _kindAt;

    public CatalogFiles(string root, PgVersion version)
    {
        _kindAt = version >= PgVersion.Pg18 ? 119 : 115; // 18 has added relallfrozen
        foreach (var database in PageFile.Databases(root, version))
        {
            string path = Path.Combine(root, RelPath.RelationMap(version, database));
            foreach (var (oid, number) in File.Exists(path) ? RelationMap.Parse(File.ReadAllBytes(path)) : [])
            {
                var file = (database.DbOid, number);
                _named.Add(file);
                if (oid == Class)
                {
                    _classes.Add(file);
                }
            }
        }
    }

    /// <summary>The most rows that <see cref="ReadClasses"/> has seen in one database.</summary>
    public int MostRelations { get; private set; }

    /// <summary>Whether pg_upgrade is known so far to read it. It reads all of template0 when it recreates a dropped template1.</summary>
    public bool Has(in RelFileLocator rel) => rel.DbOid == Template0
        || rel.RelNumber is < FirstUserOid and not (LargeObjects or LargeObjectIndex)
        || _named.Contains((rel.DbOid, rel.RelNumber));

    /// <summary>Adds the catalogs and sequences that pg_class names. The files of pg_class must have been fetched.</summary>
    public void ReadClasses(IEnumerable<PageFile> files)
    {
        var rows = new List<byte[]>();
        var classes = files
            .Where(file => file.First.Fork == Fork.Main && _classes.Contains((file.First.Rel.DbOid, file.First.Rel.RelNumber)));
        foreach (var database in classes.GroupBy(file => file.First.Rel.DbOid))
        {
            rows.Clear();
            foreach (var (_, page) in database.SelectMany(file => file.Read()))
            {
                CatalogNames.AddRows(page, _kindAt + 1, rows);
            }

            MostRelations = Math.Max(MostRelations, rows.Count);
            _named.UnionWith(rows
                .Where(row => row[_kindAt] == 'S' || UInt32(row, 0) is < FirstUserOid and not (LargeObjects or LargeObjectIndex))
                .Select(row => (database.Key, UInt32(row, FileNumberAt))));
        }
    }

    private static uint UInt32(byte[] bytes, int at) => BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(at));
}
