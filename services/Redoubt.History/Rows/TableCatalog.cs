using Npgsql;
using Redoubt.History.Changes;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Rows;

/// <summary>Reads <see cref="Table"/>s from the catalogs, in a session of <see cref="Servers.Database.OpenAsync"/>.</summary>
internal static class TableCatalog
{
    /// <summary><c>pg_largeobject</c>.</summary>
    public const uint LargeObjectPages = 2613;

    /// <summary><c>pg_largeobject_metadata</c>.</summary>
    public const uint LargeObjects = 2995;

    /// <summary>16384 is FirstNormalObjectId (access/transam.h).</summary>
    private const string Chosen = """
        SELECT oid FROM pg_class WHERE relkind IN ('r', 'p', 'm', 'f', 'S') AND relpersistence <> 't'
          AND CASE $1 WHEN '' THEN oid >= 16384 ELSE oid = ANY (nullif($1, '')::oid[]) END
        """;

    private const string Tables = $"""
        SELECT c.oid, nspname::text, relname::text, relkind::text, format('%I.%I', nspname, relname),
          coalesce(nullif(reltablespace, 0), (SELECT dattablespace FROM pg_database WHERE datname = current_database())),
          pg_relation_filenode(c.oid), relpersistence = 'u', relispopulated,
          CASE WHEN relispartition THEN coalesce(pg_partition_root(c.oid)::oid, c.oid) ELSE c.oid END,
          ARRAY(SELECT inhparent::int8 FROM pg_inherits WHERE inhrelid = c.oid ORDER BY inhseqno),
          (SELECT extname::text FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
            WHERE classid = 'pg_class'::regclass AND objid = c.oid AND objsubid = 0 AND deptype = 'e' LIMIT 1),
          coalesce((
            SELECT k.numbers FROM pg_index, LATERAL (
                SELECT array_agg(indkey[i]::int4 ORDER BY i), bool_and(coalesce(attnotnull, false))
                FROM generate_series(0, indnkeyatts - 1) i LEFT JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[i]
              ) k (numbers, filled)
            WHERE indrelid = c.oid AND indisunique AND indisvalid AND indpred IS NULL AND k.filled AND NOT EXISTS (
              SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'n' AND NOT convalidated AND conkey::int4[] && k.numbers)
            ORDER BY indisprimary DESC, indisreplident DESC, indnkeyatts, k.numbers LIMIT 1), ARRAY[]::int4[])
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid IN ({Chosen})
        """;

    private const string Columns = $"""
        SELECT attrelid, attnum::int4, attname::text, format_type(atttypid, atttypmod), atttypid, atttypmod, typcategory = 'N', attnotnull,
          attgenerated::text, attidentity::text, pg_get_expr(adbin, adrelid),
          CASE WHEN atthasmissing THEN array_to_string(attmissingval, '') END
        FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
        WHERE attrelid IN ({Chosen}) AND attnum > 0 AND NOT attisdropped ORDER BY attrelid, attnum
        """;

    private const string TypeFacts = $"""
        WITH RECURSIVE used (top, type) AS (
          SELECT atttypid, atttypid FROM pg_attribute WHERE attrelid IN ({Chosen}) AND attnum > 0 AND atttypid >= 16384
          UNION
          SELECT top, part.type FROM used JOIN pg_type t ON t.oid = used.type, LATERAL (
              SELECT t.typbasetype UNION ALL SELECT t.typelem
              UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = t.typrelid AND attnum > 0
              UNION ALL SELECT rngsubtype FROM pg_range WHERE t.oid IN (rngtypid, rngmultitypid)) part (type)
            WHERE part.type >= 16384 OR part.type IN ('xml'::regtype, 'xml[]'::regtype))
        SELECT top, 'xml' FROM used WHERE type = 'xml'::regtype
        UNION ALL
        SELECT top, concat(e.oid, '=', enumlabel) FROM used JOIN pg_enum e ON enumtypid = type
        UNION ALL
        SELECT top, concat(type, ':', ARRAY(
            SELECT concat(attnum, '.', atttypid) FROM pg_attribute
            WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped ORDER BY attnum))
          FROM used JOIN pg_type t ON t.oid = type AND typrelid <> 0
        """;

    /// <summary>By OID: all tables that users and extensions have created, except temporary ones.</summary>
    public static Task<Dictionary<uint, Table>> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        QueryAsync(connection, "", cancellation);

    /// <summary>By OID: those of <paramref name="oids"/> that exist, which may be catalogs.</summary>
    public static Task<Dictionary<uint, Table>> ReadAsync(
        NpgsqlConnection connection, IEnumerable<uint> oids, CancellationToken cancellation) =>
        QueryAsync(connection, Oids(oids), cancellation);

    /// <summary>Formats OIDs as an array literal such as <c>{1,2}</c>, to be passed as <c>$1::text::oid[]</c>.</summary>
    public static string Oids(IEnumerable<uint> oids) => $"{{{string.Join(',', oids)}}}";

    /// <summary>The OIDs of a table and of its partitions and inheritance children at any depth, found by a depth-first search.</summary>
    public static HashSet<uint> Family(IReadOnlyDictionary<uint, Table> tables, uint oid)
    {
        var children = tables.Values.SelectMany(table => table.Parents, (table, parent) => (parent, table.Oid))
            .ToLookup(link => link.parent, link => link.Oid);
        HashSet<uint> family = [];
        for (Stack<uint> open = new([oid]); open.TryPop(out uint next);)
        {
            foreach (uint child in family.Add(next) ? children[next] : [])
            {
                open.Push(child);
            }
        }

        return family;
    }

    private static async Task<Dictionary<uint, Table>> QueryAsync(NpgsqlConnection connection, string oids, CancellationToken cancellation)
    {
        var facts = (await connection.RowsAsync(TypeFacts, row => (Type: row.Oid(0), Fact: row.GetString(1)), cancellation, oids))
            .GroupBy(row => row.Type, row => row.Fact).ToDictionary(type => type.Key, type => type.ToHashSet(StringComparer.Ordinal));
        var columns = (await connection.RowsAsync(Columns, row => (Table: row.Oid(0), Column: ColumnOf(row, facts)), cancellation, oids))
            .ToLookup(row => row.Table, row => row.Column);
        return (await connection.RowsAsync(Tables, row => TableOf(row, columns), cancellation, oids)).ToDictionary(table => table.Oid);
    }

    private static Table TableOf(NpgsqlDataReader row, ILookup<uint, Column> columns) =>
        new(row.Oid(0), row.GetString(1), row.GetString(2), row.GetString(3)[0])
        {
            Display = row.GetString(4),
            File = row.IsDBNull(6) ? null : new FileId(row.Oid(5), row.Oid(6)),
            IsUnlogged = row.GetBoolean(7),
            IsPopulated = row.GetBoolean(8),
            Root = row.Oid(9),
            Parents = [.. row.GetFieldValue<long[]>(10).Select(parent => (uint)parent)],
            Extension = row.Text(11),
            Key = row.GetFieldValue<int[]>(12),
            Columns = [.. columns[row.Oid(0)]],
        };

    private static Column ColumnOf(NpgsqlDataReader row, Dictionary<uint, HashSet<string>> facts) =>
        new(row.GetInt32(1), row.GetString(2), row.GetString(3), row.Oid(4))
        {
            TypeModifier = row.GetInt32(5),
            IsNumeric = row.GetBoolean(6),
            IsNotNull = row.GetBoolean(7),
            Generated = row.GetString(8).FirstOrDefault(),
            Identity = row.GetString(9).FirstOrDefault(),
            Default = row.Text(10),
            Missing = row.Text(11),
            TypeFacts = facts.GetValueOrDefault(row.Oid(4)) ?? [],
        };
}
