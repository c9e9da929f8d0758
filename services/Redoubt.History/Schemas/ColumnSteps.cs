using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>
/// Plans the steps that drop, add and convert columns of tables and composite types, which are matched by name. Each step has a condition,
/// because a parent's step also changes its children. A change of type only has to succeed, and may lose the values: the script writes each
/// later value afterwards, and checks first that the table has no other rows.
/// </summary>
/// <param name="Drops">The steps that drop columns. They run first.</param>
/// <param name="Changes">The steps that add and convert columns, by the OID of the table or type in the later state.</param>
internal sealed record ColumnSteps(List<Step> Drops, ILookup<uint, Step> Changes)
{
    private const string Columns = """
        SELECT CASE relkind WHEN 'c' THEN reltype ELSE c.oid END, c.oid::regclass::text, relkind = 'c', attname::text,
          format_type(atttypid, atttypmod), attcollation::regcollation::text, attcollation <> typcollation,
          CASE WHEN attgenerated <> '' THEN format(' GENERATED ALWAYS AS (%s) %s', pg_get_expr(adbin, adrelid),
              CASE attgenerated WHEN 's' THEN 'STORED' ELSE 'VIRTUAL' END) ELSE '' END,
          pg_get_expr(adbin, adrelid)
        FROM pg_class c LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
          LEFT JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
        WHERE c.oid >= 16384 AND relkind IN ('r', 'p', 'f', 'c') AND relpersistence <> 't'
          AND NOT EXISTS (SELECT FROM pg_depend WHERE deptype = 'e'
            AND (classid, objid) IN (('pg_class'::regclass, c.oid), ('pg_type'::regclass, reltype)))
        ORDER BY c.oid, attnum
        """;

    /// <param name="tables">The later tables, which may know a <see cref="Column.Missing"/> that the catalog has forgotten.</param>
    public static async Task<ColumnSteps> PlanAsync(
        NpgsqlConnection copy, NpgsqlConnection later, IReadOnlyDictionary<uint, Table> tables, CancellationToken cancellation)
    {
        var before = (await copy.RowsAsync(Columns, Read, cancellation)).ToLookup(row => row.Table.Name, row => row.Column);
        List<Step> drops = [];
        List<(uint Oid, Step Step)> changes = [];
        foreach (var table in (await later.RowsAsync(Columns, Read, cancellation)).GroupBy(row => row.Table, row => row.Column))
        {
            var (oid, name, isType) = table.Key;
            if (!before.Contains(name))
            {
                continue;
            }

            var (alter, noun, cascade) = isType ? ($"ALTER TYPE {name}", "ATTRIBUTE", " CASCADE") : ($"ALTER TABLE {name}", "COLUMN", "");
            string Has(Definition column, string condition = "") =>
                $"EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass({SqlText.Literal(name)}) "
                + $"AND attname = {SqlText.Literal(column.Name)}{condition})";
            Step Of(Definition column, string needed, params string[] clauses) =>
                new($"column {name}.{column.Name}", [.. clauses.Select(clause => $"{alter} {clause}{cascade}")]) { Needed = needed };

            var left = before[name].OfType<Definition>().ToDictionary(column => column.Name);
            foreach (var column in table.OfType<Definition>())
            {
                if (!left.Remove(column.Name, out var old))
                {
                    // A domain may have a default of its own, and may refuse NULL.
                    string add = $"ADD {noun} {column.Sql} {column.Declared}";
                    string? missing = MissingOf(tables, oid, column.Name);
                    string filling = isType || column.Filling.Length > 0 ? column.Filling : $" DEFAULT {SqlText.Literal(missing)}";
                    changes.Add((oid, Of(column, $"NOT {Has(column)}", add + filling, $"{add} DEFAULT {column.Default ?? "NULL"}")));
                }
                else if ((old.Type, old.Collation) != (column.Type, column.Collation))
                {
                    string own = $"ALTER {noun} {column.Sql}", convert = $"{own} TYPE {column.Declared}";
                    string needed = Has(column, " AND (format_type(atttypid, atttypmod), attcollation::regcollation::text) <> "
                        + $"({SqlText.Literal(column.Type)}, {SqlText.Literal(column.Collation)})");
                    changes.Add((oid, Of(
                        column, needed, convert, $"{own} DROP DEFAULT, {convert} USING {column.Sql}::text::{column.Type}",
                        $"{own} DROP DEFAULT, {own} DROP NOT NULL, {convert} USING NULL")));
                }
            }

            drops.AddRange(left.Values.Select(column => Of(column, Has(column), $"DROP {noun} {column.Sql}")));
        }

        return new ColumnSteps(drops, changes.ToLookup(change => change.Oid, change => change.Step));
    }

    /// <summary>The value that the old rows have in an added column. A partitioned table has it only in its partitions.</summary>
    private static string? MissingOf(IReadOnlyDictionary<uint, Table> tables, uint oid, string column) =>
        tables.Values.Where(table => table.Oid == oid || table.Root == oid).OrderBy(table => table.Oid).SelectMany(table => table.Columns)
            .FirstOrDefault(each => each.Name == column && each.Missing is not null)?.Missing;

    private static ((uint Oid, string Name, bool IsType) Table, Definition? Column) Read(NpgsqlDataReader row) =>
    (
        (row.Oid(0), row.GetString(1), row.GetBoolean(2)),
        row.IsDBNull(3) ? null : new Definition(
            row.GetString(3), row.GetString(4), row.GetString(5), row.GetBoolean(6), row.GetString(7), row.Text(8))
    );

    /// <summary><c>Filling</c> is the column's GENERATED clause, or empty.</summary>
    private sealed record Definition(string Name, string Type, string Collation, bool NamesCollation, string Filling, string? Default)
    {
        public string Sql => SqlText.Name(Name);

        public string Declared => NamesCollation ? $"{Type} COLLATE {Collation}" : Type;
    }
}
