using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>A table that a script writes, as it is defined in the database where the script runs.</summary>
/// <param name="Columns">All columns, in the order of their numbers.</param>
internal sealed record TargetTable(Table Table, IReadOnlyList<TargetColumn> Columns, IReadOnlyList<UniqueIndex> Indexes)
{
    /// <summary>The casts from text to name and "char" are exact, and those from bpchar are not.</summary>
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

    /// <summary>The columns that are not generated.</summary>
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

    /// <summary>An expression on a row of <c>pg_class</c> that sets its owner's <c>search_path</c>, followed by a schema.</summary>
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

    /// <summary>A partition's columns have the names of its parent's, but not their numbers.</summary>
    public TargetColumn Column(string name) => Columns.First(column => column.Column.Name == name);

    /// <summary>Positions in <see cref="Written"/>, from 0, that can decide the columns with these numbers. 0 is the whole row.</summary>
    public int[] Inputs(IReadOnlyList<int> numbers) =>
    [
        .. Enumerable.Range(0, Written.Count)
            .Where(i => numbers.Contains(Written[i].Column.Number) || numbers.Any(number => number == 0 || Column(number).IsGenerated)),
    ];

    public string Texts(string alias) => "ARRAY["
        + string.Join(',', Written.Select(column => $"\n      {SqlText.TextOf($"{alias}.{column.Column.Sql}{column.Column.TextCast}")}"))
        + "]::text[]";

    /// <summary>A column's value in a row that is given as an array of the texts of <see cref="Written"/>.</summary>
    public Operand Value(TargetColumn column, string texts) => column.IsGenerated
        ? new($"(SELECT ({column.Column.Default})::{column.Column.Type} FROM {Row(texts, Written)})::{column.BaseType}", column.BaseType)
        : column.From($"{texts}[{Written.TakeWhile(other => other != column).Count() + 1}]");

    /// <summary>For a FROM clause: such a row with the table's column names, over which its expressions can be evaluated.</summary>
    public string Row(string texts, IEnumerable<TargetColumn> columns) =>
        "(SELECT " + string.Concat(columns.Select(column =>
            $"{Value(column, texts).Sql}{(column.IsDomain ? $"::{column.Column.Type}" : "")}"
            + $"{(column.Collation is null ? "" : $" COLLATE {column.Collation}")} AS {column.Column.Sql}, "))
        + $"{SqlText.Literal(Table.Display)}::regclass::oid AS tableoid) r";
}
