using System.Globalization;
using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>The number of rows and the sum of their 64-bit hashes, which each server computes from its own bytes.</summary>
internal readonly record struct RowDigest(long Rows, Int128 Sum)
{
    /// <summary>XMLOID (catalog/pg_type.dat).</summary>
    private const uint Xml = 142;

    /// <summary>The types directly within the type $1: a domain's base, an array's element, or the attributes.</summary>
    private const string Inner = """
        SELECT kind, name, type FROM pg_type t, LATERAL (
          SELECT 0, 'd', '', typbasetype WHERE typtype = 'd'
          UNION ALL SELECT 0, 'a', '', typelem WHERE typtype = 'b' AND typlen = -1 AND typelem <> 0
          UNION ALL SELECT attnum, 'c', attname::text, atttypid FROM pg_attribute
            WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped) part (number, kind, name, type)
        WHERE t.oid = $1::oid ORDER BY number
        """;

    /// <summary>Computes the digest of some columns over the rows of several tables.</summary>
    /// <param name="connection">The session. The text of some values depends on its search path.</param>
    /// <param name="columns">The columns to include. Digests compare only if both sides give them in the same order.</param>
    /// <param name="sources">One FROM clause for each table, without that keyword.</param>
    public static async Task<RowDigest> ReadAsync(
        NpgsqlConnection connection, Table table, IEnumerable<Column> columns, IEnumerable<string> sources, CancellationToken cancellation)
    {
        var withXml = await connection.TextsAsync(
            $"{ColumnShapes.Within} SELECT name FROM within WHERE type = 'xml'::regtype", cancellation, TableCatalog.Oids([table.Oid]));
        List<string> values = [];
        foreach (var column in columns)
        {
            values.Add(
                withXml.Contains(column.Name) ? await StoredAsync(connection, column.Sql, column.TypeOid, cancellation) : column.Sql);
        }

        RowDigest all = default;
        foreach (string source in sources)
        {
            var (rows, sum) = (await connection.RowsAsync(
                $"SELECT count(*), coalesce(sum(hashtextextended(ROW({string.Join(", ", values)})::text COLLATE \"C\", 0)), 0)::text "
                + $"FROM {source}",
                row => (row.GetInt64(0), Int128.Parse(row.GetString(1), CultureInfo.InvariantCulture)), cancellation, 0))[0];
            all = new RowDigest(all.Rows + rows, all.Sum + sum);
        }

        return all;
    }

    /// <summary>The output function of <c>xml</c> rewrites the declaration, so a value is taken apart, and each document is cast.</summary>
    private static async Task<string> StoredAsync(NpgsqlConnection connection, string value, uint type, CancellationToken cancellation)
    {
        var parts = await connection.RowsAsync(
            Inner, row => (Kind: row.GetString(0), Name: row.GetString(1), Type: row.Oid(2)), cancellation, (long)type);
        switch (parts)
        {
            case []:
                return type == Xml ? $"({value})::xml::text" : value;
            case [("d", _, var under)]:
                return await StoredAsync(connection, value, under, cancellation);
            case [("a", _, var element)]:
                string each = await StoredAsync(connection, "s.e", element, cancellation);
                return $"ROW(array_dims({value}), num_nulls({value}), ARRAY(SELECT ROW({each})::text FROM (SELECT unnest({value}) e) s))";
            default:
                List<string> fields = [$"num_nulls({value})"];
                foreach (var (_, name, field) in parts)
                {
                    fields.Add(await StoredAsync(connection, $"({value}).{SqlText.Name(name)}", field, cancellation));
                }

                return $"ROW({string.Join(", ", fields)})";
        }
    }
}
