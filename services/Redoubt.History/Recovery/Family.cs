using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>A table with its partitions or inheritance children, or the union of several such families.</summary>
/// <param name="Members">The root table comes first.</param>
internal sealed record Family(IReadOnlyList<Table> Members)
{
    /// <summary>The catalog and OID of each object that is a part of the tables $1.</summary>
    public const string Parts = """
        SELECT tableoid, oid FROM pg_class WHERE oid = ANY ($1::oid[])
        UNION SELECT 'pg_class'::regclass::oid, indexrelid FROM pg_index WHERE indrelid = ANY ($1::oid[])
        UNION SELECT classid, objid FROM pg_depend JOIN pg_class s ON s.oid = objid AND classid = s.tableoid AND relkind = 'S'
          WHERE refclassid = classid AND refobjid = ANY ($1::oid[]) AND deptype IN ('a', 'i')
        UNION SELECT tableoid, oid FROM pg_constraint WHERE conrelid = ANY ($1::oid[])
        UNION SELECT tableoid, oid FROM pg_attrdef WHERE adrelid = ANY ($1::oid[])
        UNION SELECT tableoid, oid FROM pg_trigger WHERE tgrelid = ANY ($1::oid[]) AND NOT tgisinternal
        UNION SELECT tableoid, oid FROM pg_rewrite WHERE ev_class = ANY ($1::oid[])
        UNION SELECT tableoid, oid FROM pg_policy WHERE polrelid = ANY ($1::oid[])
        UNION SELECT tableoid, oid FROM pg_statistic_ext WHERE stxrelid = ANY ($1::oid[])
        """;

    public string Oids => TableCatalog.Oids(Members.Select(table => table.Oid));

    /// <summary>The top table. It has no meaning in a union.</summary>
    public Table Root => Members[0];

    public static Family Union(IEnumerable<Family> families) =>
        new([.. families.SelectMany(family => family.Members).DistinctBy(table => table.Oid)]);

    /// <summary>Reads the family of each table, and leaves out a family whose root is a member of another one.</summary>
    public static async Task<List<Family>> OutermostAsync(
        NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        List<Family> families = [];
        foreach (uint oid in tables.Where(oid => !families.Exists(family => family.Has(oid))))
        {
            var family = await ReadAsync(connection, oid, cancellation);
            families.RemoveAll(inner => family.Has(inner.Root.Oid));
            families.Add(family);
        }

        return families;
    }

    public static async Task<Family> ReadAsync(NpgsqlConnection connection, uint root, CancellationToken cancellation) =>
        new(await Inheritance.FamilyAsync(connection, root, cancellation));

    public bool Has(uint oid) => Members.Any(table => table.Oid == oid);

    public async Task<HashSet<CatalogObject>> PartsAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        [.. await connection.RowsAsync(Parts, CatalogObject.Read, cancellation, Oids)];

    /// <summary>The OIDs of the members and of the relations that their parts depend on, such as the target of a foreign key.</summary>
    public async Task<List<uint>> RelatedAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
    [
        .. Members.Select(table => table.Oid),
        .. await connection.OidsAsync(
            $"SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_class'::regclass AND (classid, objid) IN ({Parts})",
            cancellation, Oids),
    ];
}
