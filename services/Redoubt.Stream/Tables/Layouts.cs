using System.Globalization;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>Reads the <see cref="TableLayout"/> of tables from a server's catalogs, without a lock on any user's table.</summary>
internal static class Layouts
{
    private const string Stamp = """
        SELECT concat(count(*), '.', sum(xmin::text::int8)) FROM (
            SELECT xmin FROM pg_class WHERE oid >= 16384 AND relpersistence = 'p'
            UNION ALL SELECT xmin FROM pg_attribute WHERE attrelid >= 16384 AND attnum > 0
            UNION ALL SELECT xmin FROM pg_index WHERE indrelid >= 16384
            UNION ALL SELECT xmin FROM pg_enum
            UNION ALL SELECT xmin FROM pg_publication_rel) versions
        """;

    /// <summary>A cheap digest of the catalogs. While it stays the same, the result of <c>ReadAsync</c> does too.</summary>
    public static Task<string?> StampAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        connection.ValueAsync(Stamp, cancellation);

    /// <summary>By OID: the tables in the stream's publication, and the partitioned ones, which can have a topic too.</summary>
    public static Task<Dictionary<uint, TableLayout>> ReadAsync(
        NpgsqlConnection connection, StreamDefinition stream, CancellationToken cancellation) => ReadAsync(
        connection,
        $"SELECT prrelid FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '{stream.Slot}'"
        + " UNION SELECT partrelid FROM pg_partitioned_table",
        cancellation);

    /// <returns>Null if the table does not exist.</returns>
    public static async Task<TableLayout?> ReadAsync(NpgsqlConnection connection, uint table, CancellationToken cancellation) =>
        (await ReadAsync(connection, $"{table}::oid", cancellation)).GetValueOrDefault(table);

    private static async Task<Dictionary<uint, TableLayout>> ReadAsync(
        NpgsqlConnection connection, string tables, CancellationToken cancellation)
    {
        var columns = await connection.QueryAsync(ColumnsSql(tables), cancellation);
        var types = (await connection.QueryAsync(TypesSql(tables), cancellation)).ToLookup(row => row[0]);
        return columns.GroupBy(row => row[0]).ToDictionary(table => Catalog.Oid(table.Key), table => new TableLayout
        {
            File = Catalog.Oid(table.First()[1]),
            Attributes = Number(table.First()[2]),
            PrimaryKey = Catalog.Oid(table.First()[3]),
            IsIdentityFull = table.First()[4] == "t",
            IsIdentityIndex = table.First()[15] == "t",
            Attachments = table.First()[16],
            Dropped = table.Count(row => row[5] == "t"),
            Columns = [.. table.Where(row => row[5] == "f" && row[6] == "t").Select(row => ColumnOf(row, types[table.Key]))],
            Types = types[table.Key].DistinctBy(row => row[1]).ToDictionary(row => row[1]!, row => row[2], StringComparer.Ordinal),
        });
    }

    private static LayoutColumn ColumnOf(string?[] row, IEnumerable<string?[]> types) =>
        new(Number(row[7]), row[8]!, LayoutColumn.TypeOf(Catalog.Oid(row[9]), Number(row[10])), row[11]!)
        {
            IsKey = row[12] == "t",
            HasMissing = row[13] == "t",
            IsEnum = row[14] == "t",
            Labels = row[14] != "t" ? null
                : string.Join(' ', types.Where(type => type[3] == row[7]).Select(type => type[1]).Order(StringComparer.Ordinal)),
        };

    private static int Number(string? text) => int.Parse(text!, CultureInfo.InvariantCulture);

    private static string ColumnsSql(string tables) => $"""
        SELECT c.oid::int8, c.relfilenode::int8, c.relnatts,
               coalesce((SELECT k.oid::int8 FROM pg_constraint k WHERE k.conrelid = c.oid AND k.contype = 'p'), 0), c.relreplident = 'f',
               a.attisdropped, {TableCatalog.IsPublishedSql}, a.attnum, {Transcoder.Name("a.attname")}, a.atttypid::int8, a.atttypmod,
               coalesce('d' || d.oid::text, a.xmin::text), {TableCatalog.IsKeySql}, a.atthasmissing, t.typcategory = 'E',
               c.relreplident = 'i', up.path
          FROM pg_class c
          CROSS JOIN LATERAL (
              WITH RECURSIVE up(oid, path) AS (
                  SELECT c.oid, '/'
                  UNION ALL SELECT inhparent, concat(path, inhparent, '.', h.xmin, '/')
                    FROM up JOIN pg_inherits h ON inhrelid = up.oid AND c.relispartition AND NOT inhdetachpending)
              SELECT max(path COLLATE "C") AS path FROM up) up
          LEFT JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0
          LEFT JOIN pg_attrdef d ON d.adrelid = c.oid AND d.adnum = a.attnum
          LEFT JOIN pg_type t ON t.oid = a.atttypid
         WHERE c.oid IN ({tables})
         ORDER BY c.oid, a.attnum
        """;

    /// <summary>
    /// A label's <c>xmin</c> also tells of one that was renamed and renamed back. A new label may have had another name already. The
    /// changes show that for a column of the enum, but not within an array, a range or a composite, so there the number of labels counts.
    /// </summary>
    private static string TypesSql(string tables) => $"""
        WITH RECURSIVE used(relation, attribute, type, nested) AS (
            SELECT attrelid, attnum, atttypid, false FROM pg_attribute
             WHERE attrelid IN ({tables}) AND attnum > 0 AND atttypid >= 16384
            UNION
            SELECT relation, attribute, part.type, nested OR t.typtype <> 'd' FROM used JOIN pg_type t ON t.oid = used.type, LATERAL (
                SELECT t.typbasetype UNION ALL SELECT t.typelem
                UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = t.typrelid AND attnum > 0
                UNION ALL SELECT rngsubtype FROM pg_range WHERE t.oid IN (rngtypid, rngmultitypid)) part(type)
             WHERE part.type >= 16384)
        SELECT relation::int8, concat(e.oid, '.', e.xmin), {Transcoder.Name("e.enumlabel")}, attribute
          FROM used JOIN pg_enum e ON e.enumtypid = used.type
        UNION
        SELECT relation::int8, concat(type, '#', count(*)), NULL, NULL
          FROM (SELECT DISTINCT relation, type FROM used WHERE nested) inner_types JOIN pg_enum ON enumtypid = type
         GROUP BY relation, type
        UNION
        SELECT relation::int8, (
                   SELECT concat(t.typrelid, ':', count(*), '-', count(*) FILTER (WHERE attisdropped))
                     FROM pg_attribute WHERE attrelid = t.typrelid AND attnum > 0), NULL, NULL
          FROM used JOIN pg_type t ON t.oid = used.type AND t.typrelid <> 0
        """;
}
