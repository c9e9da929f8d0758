using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Verification;

/// <summary>A table, and the statements that read its rows' hashes on either side, whatever the search path.</summary>
/// <param name="Name">The table's quoted name, with its schema.</param>
/// <param name="Columns">The quoted names of the columns, sorted. Virtual columns store nothing, and are left out.</param>
/// <param name="Key">The key's columns. Without any, a row's hash identifies it, and equal rows are counted.</param>
/// <param name="EstimatedRows">The rows by the statistics, or by the table's size at 400 bytes a row if that is more.</param>
/// <param name="Encoding">The encoding in which the text of values is hashed.</param>
internal sealed record ComparedTable(
    string Name, string[] Columns, IReadOnlyList<ComparedTable.KeyColumn> Key, long EstimatedRows, string Encoding)
{
    private const string Tables = $"""
        SELECT c.oid, format('%I.%I', nspname, relname),
          ARRAY(SELECT quote_ident(attname) FROM pg_attribute
            WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated <> 'v'
              AND NOT (attgenerated = 's' AND replace(format('column %s.%I', c.oid::regclass, attname), '"', '') = ANY ($1))
            ORDER BY attname),
          greatest(reltuples, pg_relation_size(c.oid) / 400)::int8
        FROM {Scope.Relations} WHERE {Scope.ReplicatedTable} ORDER BY 2
        """;

    /// <summary>
    /// The columns of the replica identity's index, or else of the primary key. A domain's checks must not run in a cast.
    /// </summary>
    private const string Keys = """
        WITH RECURSIVE base (type, id) AS (
          SELECT oid, oid FROM pg_type WHERE typtype <> 'd'
          UNION ALL SELECT type, d.oid FROM base JOIN pg_type d ON d.typbasetype = id),
        chosen AS (
          SELECT DISTINCT ON (indrelid) * FROM pg_index WHERE indisvalid AND (indisreplident OR indisprimary) AND indrelid >= 16384
          ORDER BY indrelid, indisreplident DESC)
        SELECT indrelid, quote_ident(attname), format_type(base.type, -1), coalesce((
          SELECT format('OPERATOR(%s.%s)', oprnamespace::regnamespace, oprname)
          FROM pg_opclass k JOIN pg_am m ON m.oid = opcmethod JOIN pg_amop ON amopfamily = opcfamily JOIN pg_operator o ON o.oid = amopopr
          WHERE k.oid = indclass[i] AND amname = 'btree' AND amopstrategy = 3 AND amoplefttype = opcintype AND amoprighttype = opcintype),
          'OPERATOR(pg_catalog.=)'),
          coalesce((
            SELECT format(' COLLATE %s.%I', collnamespace::regnamespace, collname) FROM pg_collation WHERE oid = indcollation[i]), '')
        FROM chosen CROSS JOIN generate_series(0, indnkeyatts - 1) i
          JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[i] JOIN base ON id = atttypid
        ORDER BY indrelid, i
        """;

    /// <summary>Selects the bucket, out of $1 + 1, and the hash of every row. A row stays in its bucket while its key stays.</summary>
    public string Scan => $"SELECT {Bucket}, {Hash} FROM ONLY {Name} t";

    /// <summary>Selects the hash and the key's columns of the rows whose buckets are set in the bitmap $2.</summary>
    public string Fetch => $"SELECT {Hash}{string.Concat(Key.Select(column => ", " + Bytes("t." + column.Name)))} "
        + $"FROM ONLY {Name} t WHERE pg_catalog.get_bit($2, {Bucket}) = 1";

    /// <summary>
    /// Selects the hash and the xmin of some rows. With a key, each parameter is an array of one column's values, and the third column is
    /// the position in those arrays, from 1. Without a key, $1 is an array of hashes.
    /// </summary>
    public string Lookup => Key.Count == 0
        ? $"SELECT {Hash}, t.xmin::text::int8 FROM ONLY {Name} t WHERE {Hash} = ANY ($1)"
        : $"SELECT {Hash}, t.xmin::text::int8, k.i "
            + $"FROM ROWS FROM ({Each((_, i) => $"pg_catalog.unnest(${i + 1})")}) "
            + $"WITH ORDINALITY k ({Each((_, i) => $"k{i}")}, i) JOIN ONLY {Name} t ON "
            + Each(
                (key, i) => $"t.{key.Name}::{key.Type} {key.Equality} "
                    + $"pg_catalog.convert_from(k.k{i}, '{Encoding}')::{key.Type}{key.Collate}",
                " AND ");

    /// <summary>Selects the hash and the start of the text of the distinct rows whose hashes are in $1.</summary>
    public string Texts =>
        $"SELECT DISTINCT {Hash}, {Bytes($"pg_catalog.left({Text(Columns)}, 200)")} FROM ONLY {Name} t WHERE {Hash} = ANY ($1)";

    public string Count => $"SELECT pg_catalog.count(*) FROM ONLY {Name}";

    private string Hash => $"pg_catalog.substr(pg_catalog.sha256(pg_catalog.convert_to({Text(Columns)}, '{Encoding}')), 1, 8)";

    private string Bucket => $"pg_catalog.hashtext({Text(Key.Count == 0 ? Columns : Key.Select(column => column.Name))}) & $1";

    /// <summary>The tables of a database whose rows are replicated, by name.</summary>
    /// <param name="unlike">What the two versions may compute differently, without quotes. Such a generated column is left out.</param>
    public static async Task<List<ComparedTable>> ListAsync(
        NpgsqlConnection connection, string encoding, string[] unlike, CancellationToken cancellation)
    {
        var keys = (await connection.RowsAsync(
            Keys,
            row => (Table: row.GetFieldValue<uint>(0),
                Column: new KeyColumn(row.GetString(1), row.GetString(2), row.GetString(3), row.GetString(4))),
            cancellation)).ToLookup(key => key.Table, key => key.Column);
        return await connection.RowsAsync(
            Tables,
            row => new ComparedTable(
                row.GetString(1), row.GetFieldValue<string[]>(2), [.. keys[row.GetFieldValue<uint>(0)]], row.GetInt64(3), encoding),
            cancellation, [unlike]);
    }

    private static string Text(IEnumerable<string> columns) =>
        $"ROW({string.Join(", ", columns.Select(column => "t." + column))})::text COLLATE \"C\"";

    /// <summary><c>format</c> gives the type's own output, which a cast to text does not for <c>char(n)</c> or <c>inet</c>.</summary>
    private string Bytes(string column) => $"pg_catalog.convert_to(pg_catalog.format('%s', {column}), '{Encoding}')";

    private string Each(Func<KeyColumn, int, string> text, string separator = ", ") => string.Join(separator, Key.Select(text));

    /// <param name="Name">The column's quoted name.</param>
    /// <param name="Type">The column's base type, without modifiers.</param>
    /// <param name="Equality">The operator that the key's index supports.</param>
    /// <param name="Collate">The index's <c>COLLATE</c> clause, or empty. It overrides the "C" of <c>convert_from</c>.</param>
    internal sealed record KeyColumn(string Name, string Type, string Equality, string Collate);
}
