using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>A table that a script writes, as it is defined in the database where the script runs.</summary>
/// <param name="Columns">All columns, in the order of their numbers.</param>
internal sealed record TargetTable(Table Table, IReadOnlyList<TargetColumn> Columns, IReadOnlyList<UniqueIndex> Indexes)
{
    /// <summary>
    /// For each column of the tables $1: its base type without domains, whether it is a domain, whether a function casts text to it, and
    /// its collation unless that is none (0) or the default (100). <see cref="TargetColumn"/> avoids such a function by casting through
    /// bpchar. The types name and "char" are exempt, because their casts from text are exact and those from bpchar are not.
    /// </summary>
    private const string Types = """
        WITH RECURSIVE base AS (
          SELECT attrelid, attnum, atttypid, attcollation, atttypid AS type FROM pg_attribute
            WHERE attrelid = ANY ($1::text::oid[]) AND attnum > 0 AND NOT attisdropped
          UNION ALL
          SELECT attrelid, attnum, atttypid, attcollation, typbasetype FROM base JOIN pg_type t ON t.oid = type AND typtype = 'd')
        SELECT attrelid, attnum::int4, format_type(type, -1), type <> atttypid,
          type NOT IN ('name'::regtype, '"char"'::regtype)
            AND EXISTS (SELECT FROM pg_cast WHERE castsource = 'text'::regtype AND casttarget = type AND castmethod = 'f'),
          CASE WHEN attcollation NOT IN (0, 100) THEN attcollation::regcollation::text END
        FROM base JOIN pg_type t ON t.oid = type AND typtype <> 'd'
        """;

    /// <summary>The columns that a script writes, which are those that are not generated.</summary>
    public IReadOnlyList<TargetColumn> Written { get; } = [.. Columns.Where(column => !column.IsGenerated)];

    /// <summary>For a FROM clause: its rows as its constraints see them, with partitions and without inheritance children.</summary>
    public string Rows => Table.Kind == 'p' ? Table.Sql : $"ONLY {Table.Sql}";

    /// <summary>
    /// A SELECT list that sets the owner's search path, so that the functions in the table's constraints find unqualified names. Until
    /// <see cref="ChangeScript.ResetPath"/>, statements must qualify the functions that they call, as a user's could match better.
    /// </summary>
    public string OwnersPath => $"""
        {SetOwnersPath("relnamespace::regnamespace")}
            FROM pg_class WHERE oid = {SqlText.Literal(Table.Display)}::regclass
        """;

    /// <summary>
    /// A call of <c>set_config</c> for a query on <c>pg_class</c>. The path is <c>pg_catalog</c>, the paths that are configured for the
    /// table's owner and for the database, the owner's own schema, <c>public</c>, and the given schema.
    /// </summary>
    public static string SetOwnersPath(string schemaSql) => $"""
        set_config('search_path', concat_ws(',', 'pg_catalog', (
              SELECT string_agg(nullif(substr(c, 13), '""'), ',' ORDER BY setrole DESC, setdatabase DESC)
              FROM pg_db_role_setting, unnest(setconfig) c WHERE starts_with(c, 'search_path=') AND setrole IN (0, relowner)
                AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))),
            relowner::regrole, 'public', {schemaSql}, 'pg_temp'), true)
        """;

    /// <summary>By OID: those of <paramref name="oids"/> that exist.</summary>
    public static async Task<Dictionary<uint, TargetTable>> ReadAsync(
        NpgsqlConnection connection, IReadOnlyCollection<uint> oids, CancellationToken cancellation)
    {
        var tables = await TableCatalog.ReadAsync(connection, oids, cancellation);
        var indexes = await UniqueIndex.ReadAsync(connection, oids, cancellation);
        var types = await connection.RowsAsync(
            Types,
            row => (Table: row.Oid(0), Number: row.GetInt32(1), Base: row.GetString(2), IsDomain: row.GetBoolean(3),
                HasCast: row.GetBoolean(4), Collation: row.Text(5)),
            cancellation,
            TableCatalog.Oids(oids));
        var byTable = types.OrderBy(type => type.Number).ToLookup(type => type.Table);
        return tables.Values.ToDictionary(table => table.Oid, table => new TargetTable(
            table,
            [
                .. byTable[table.Oid].Join(
                    table.Columns, type => type.Number, column => column.Number,
                    (type, column) => new TargetColumn(column, type.Base, type.IsDomain, type.HasCast, type.Collation)),
            ],
            [.. indexes[table.Oid]]));
    }

    public TargetColumn Column(int number) => Columns.First(column => column.Column.Number == number);

    /// <summary>Finds a column by name. A partition's columns have the same names as its parent's, but may have other numbers.</summary>
    public TargetColumn Column(string name) => Columns.First(column => column.Column.Name == name);

    /// <summary>
    /// The positions in <see cref="Written"/>, counted from 0, on which the columns with these numbers depend. A generated column, and the
    /// number 0 for the whole row, depend on all.
    /// </summary>
    public int[] Inputs(IReadOnlyList<int> numbers) =>
    [
        .. Enumerable.Range(0, Written.Count)
            .Where(i => numbers.Contains(Written[i].Column.Number) || numbers.Any(number => number == 0 || Column(number).IsGenerated)),
    ];

    /// <summary>The SQL for an array of the texts of a row's written columns, in the form in which rows are staged.</summary>
    public string Texts(string alias) => "ARRAY["
        + string.Join(',', Written.Select(column => $"\n      {SqlText.TextOf($"{alias}.{column.Column.Sql}{column.Column.TextCast}")}"))
        + "]::text[]";

    /// <summary>
    /// The SQL for a column's value in a staged row. <paramref name="texts"/> is the SQL of that row's array of texts. A generated column
    /// is computed from the others.
    /// </summary>
    public Operand Value(TargetColumn column, string texts) => column.IsGenerated
        ? new($"(SELECT ({column.Column.Default})::{column.Column.Type} FROM {Row(texts, Written)})::{column.BaseType}", column.BaseType)
        : column.From($"{texts}[{Written.TakeWhile(other => other != column).Count() + 1}]");

    /// <summary>
    /// A FROM item <c>r</c> that presents a staged row under the table's column names, so that the table's expressions can be evaluated
    /// over it.
    /// </summary>
    public string Row(string texts, IEnumerable<TargetColumn> columns) =>
        "(SELECT " + string.Concat(columns.Select(column =>
            $"{Value(column, texts).Sql}{(column.IsDomain ? $"::{column.Column.Type}" : "")}"
            + $"{(column.Collation is null ? "" : $" COLLATE {column.Collation}")} AS {column.Column.Sql}, "))
        + $"{SqlText.Literal(Table.Display)}::regclass::oid AS tableoid) r";
}
