using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;

namespace Redoubt.Local.Streams;

/// <summary>
/// Refuses, before anything has changed, the tables at which a stream would stop at once. The stream's own check is final: it checks
/// its tables whenever they change, and knows further reasons.
/// </summary>
internal static class TableCheck
{
    private const int MostNames = 10;

    /// <summary>An SQL condition: the table <c>c</c> has no replica identity.</summary>
    private const string LacksIdentity = """
        c.relreplident <> 'f' AND NOT EXISTS (
            SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisvalid AND i.indimmediate
                AND CASE c.relreplident WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident END)
        """;

    /// <summary>Lists the logged user tables (OID 16384 and up), outside extensions, that have no replica identity.</summary>
    private const string AllWithoutIdentity = $"""
        SELECT n.nspname::text, c.relname::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind = 'r' AND c.relpersistence = 'p' AND c.oid >= 16384 AND n.nspname <> 'information_schema' AND {LacksIdentity}
            AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
        ORDER BY 1, 2
        """;

    /// <summary>
    /// Returns a row for the table $1.$2, or for each leaf partition: schema, name, whether it is a logged user table, and whether it lacks
    /// a replica identity. A partitioned table without partitions gives one row with a null name.
    /// </summary>
    private const string Leaves = $"""
        SELECT n.nspname::text, c.relname::text, c.relkind = 'r' AND c.relpersistence = 'p' AND c.oid >= 16384, {LacksIdentity}
        FROM pg_class named JOIN pg_namespace home ON home.oid = named.relnamespace
            LEFT JOIN LATERAL (
                SELECT named.oid WHERE named.relkind <> 'p'
                UNION SELECT relid::oid FROM pg_partition_tree(named.oid) WHERE isleaf) leaf (oid) ON true
            LEFT JOIN pg_class c ON c.oid = leaf.oid LEFT JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE home.nspname::text = $1 AND named.relname::text = $2
        ORDER BY 1, 2
        """;

    /// <summary>Returns whether the publication $1 contains the table $2 or one of its partitions.</summary>
    private const string IsPublished = """
        SELECT EXISTS (
            SELECT FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid
            WHERE p.pubname::text = $1
                AND (r.prrelid = to_regclass($2) OR r.prrelid IN (SELECT relid FROM pg_partition_tree(to_regclass($2)))))
        """;

    /// <exception cref="CliException">A table is missing, cannot be published, or has no replica identity.</exception>
    public static async Task RequireAsync(NpgsqlConnection primary, StreamDefinition stream, CancellationToken cancellation)
    {
        var lacking = new List<SqlTableName>();
        if (stream.Tables.Count == 0)
        {
            await using var all = new NpgsqlCommand(AllWithoutIdentity, primary);
            await using var rows = await all.ExecuteReaderAsync(cancellation);
            while (await rows.ReadAsync(cancellation))
            {
                lacking.Add(new SqlTableName(rows.GetString(0), rows.GetString(1)));
            }
        }

        foreach (var table in stream.Tables.Select(SqlTableName.Parse))
        {
            await using var leaves = new NpgsqlCommand(Leaves, primary);
            leaves.Parameters.Add(new NpgsqlParameter<string> { TypedValue = table.Schema });
            leaves.Parameters.Add(new NpgsqlParameter<string> { TypedValue = table.Name });
            await using var rows = await leaves.ExecuteReaderAsync(cancellation);
            if (!rows.HasRows)
            {
                throw new CliException(
                    $"The table {Shown(table)} does not exist in the database {UserText.Quote(stream.Database)}",
                    "correct --tables or --database. A name with capital letters needs double quotes, as in SQL.");
            }

            while (await rows.ReadAsync(cancellation) && !await rows.IsDBNullAsync(0, cancellation))
            {
                var leaf = new SqlTableName(rows.GetString(0), rows.GetString(1));
                if (!rows.GetBoolean(2))
                {
                    throw new CliException($"{Shown(leaf)} cannot be streamed, because it is not a logged user table", "leave it out.");
                }

                lacking.AddRange(rows.GetBoolean(3) ? [leaf] : []);
            }
        }

        if (lacking.Distinct().ToList() is [var first, ..] tables)
        {
            string names = string.Join(", ", tables.Take(MostNames).Select(Shown)) + (tables.Count > MostNames ? ", …" : "");
            throw new CliException(
                $"{(tables.Count == 1 ? $"The table {names} has" : $"The tables {names} have")} no replica identity",
                $"add a primary key, run ALTER TABLE {Shown(first)} REPLICA IDENTITY FULL, or name the other tables with --tables.");
        }
    }

    /// <exception cref="CliException">The stream publishes neither one of the tables nor a partition of it.</exception>
    public static async Task RequirePublishedAsync(
        NpgsqlConnection primary, StreamDefinition stream, IEnumerable<SqlTableName> tables, CancellationToken cancellation)
    {
        foreach (var table in tables)
        {
            await using var published = new NpgsqlCommand(IsPublished, primary);
            published.Parameters.Add(new NpgsqlParameter<string> { TypedValue = stream.Slot });
            published.Parameters.Add(new NpgsqlParameter<string> { TypedValue = table.Quoted });
            if (await published.ExecuteScalarAsync(cancellation) is not true)
            {
                throw new CliException(
                    $"Stream {stream.Name} does not publish {Shown(table)}", "name one of its tables, or leave out --tables.");
            }
        }
    }

    private static string Shown(SqlTableName table) => $"{table}".Any(char.IsControl) ? UserText.Quote($"{table}") : $"{table}";
}
