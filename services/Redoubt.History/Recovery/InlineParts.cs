using Npgsql;
using Redoubt.History.Schemas;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Adds dump entries for a table's lost columns, defaults and checks, which pg_dump has only in CREATE TABLE.</summary>
internal static class InlineParts
{
    /// <summary>The kinds of these entries. A generated column has a kind of its own, because rows can be loaded without it.</summary>
    public const string Column = "COLUMN", GeneratedColumn = "GENERATED COLUMN", Clause = "CLAUSE";

    /// <summary>A child gets the column from its parent, and has only the settings of its own. The table is empty meanwhile.</summary>
    private const string OfColumn = """
        SELECT concat_ws(E';\n',
            CASE WHEN attinhcount = 0 THEN format('ALTER TABLE %s ADD %I %s%s%s', c.oid::regclass, attname,
              format_type(atttypid, atttypmod), ' COLLATE ' || nullif(attcollation, typcollation)::regcollation,
              ' GENERATED ALWAYS AS (' || pg_get_expr(adbin, adrelid)
                || CASE attgenerated WHEN 's' THEN ') STORED' WHEN 'v' THEN ') VIRTUAL' END) END,
            CASE WHEN k.oid IS NULL AND attnotnull THEN format('ALTER TABLE %s ALTER %I SET NOT NULL', c.oid::regclass, attname)
              WHEN conislocal AND convalidated
              THEN format('ALTER TABLE %s ADD CONSTRAINT %I %s', c.oid::regclass, conname, pg_get_constraintdef(k.oid)) END,
            setting || 'STATISTICS ' || attstattarget,
            setting || 'STORAGE ' || CASE nullif(attstorage, typstorage)
              WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' WHEN 'x' THEN 'EXTENDED' END,
            setting || 'COMPRESSION ' || CASE attcompression WHEN 'p' THEN 'pglz' WHEN 'l' THEN 'lz4' END,
            setting || '(' || array_to_string(attoptions, ', ') || ')', ''),
          format('%I.%I', relname, attname), attgenerated <> ''
        FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid
          LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
          LEFT JOIN pg_constraint k ON conrelid = attrelid AND contype = 'n' AND conkey[1] = attnum,
          format('ALTER TABLE ONLY %s ALTER %I SET ', c.oid::regclass, attname) setting
        WHERE (c.tableoid, attrelid, attnum) = ($1::oid, $2::oid, $3)
        """;

    private const string OfClause = """
        SELECT format('ALTER TABLE ONLY %s ALTER %I SET DEFAULT %s;', adrelid::regclass, attname, pg_get_expr(adbin, adrelid))
        FROM pg_attrdef d JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
        WHERE (d.tableoid, d.oid) = ($1::oid, $2::oid) AND attgenerated = ''
        UNION ALL
        SELECT format('ALTER %s%s ADD CONSTRAINT %I %s;%s', CASE contypid WHEN 0 THEN 'TABLE ' END, name, conname,
          pg_get_constraintdef(oid),
          format(E'\nCOMMENT ON CONSTRAINT %I ON %s IS ', conname, name) || quote_literal(obj_description(oid, 'pg_constraint')) || ';')
        FROM pg_constraint k,
          LATERAL (SELECT CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype ELSE conrelid::regclass::text END) n (name)
        WHERE (k.tableoid, oid) = ($1::oid, $2::oid) AND contype IN ('c', 'f') AND coninhcount = 0
        """;

    /// <summary>The statements of a default, a check or a foreign key; null for anything else.</summary>
    public static async Task<string?> ClauseAsync(NpgsqlConnection past, CatalogObject item, CancellationToken cancellation) =>
        item.Catalog is CatalogObject.Defaults or CatalogObject.Constraints
            ? await past.ScalarAsync<string>(OfClause, cancellation, item.Arguments) : null;

    /// <returns>The object of each column's entry, by its number.</returns>
    public static async Task<Dictionary<int, CatalogObject>> AddAsync(
        Sessions sessions, RecoveryPlan plan, List<DumpEntry> archive, CancellationToken cancellation)
    {
        var numbers = archive.ToLookup(entry => entry.Item(), entry => entry.Number);
        Dictionary<int, CatalogObject> columns = [];
        int last = 0;
        foreach (var table in plan.Columns.GroupBy(column => column.Whole).Where(table => numbers.Contains(table.Key)))
        {
            int owner = numbers[table.Key].First();
            List<DumpEntry> added = [];
            foreach (var column in table.OrderBy(column => column.Column))
            {
                var (sql, tag, isGenerated) = (await sessions.Past.RowsAsync(
                    OfColumn, row => (row.GetString(0), row.GetString(1), row.GetBoolean(2)), cancellation, column.Arguments))[0];
                columns[--last] = column;
                added.Add(new DumpEntry(isGenerated ? GeneratedColumn : Column, "", tag, sql, "", "")
                {
                    Id = (CatalogObject.Attributes, column.Oid),
                    Number = last,
                    Needs = [owner, .. await NeedsAsync(column)],
                    Section = DumpEntry.BeforeRows,
                });

                // The column's comment and grants depended on the table's entry. They now depend on the column's.
                for (int i = 0; i < archive.Count; i++)
                {
                    if (archive[i] is { Id.Catalog: 0, Needs: [var first, ..] } entry && first == owner && entry.Tag == $"COLUMN {tag}")
                    {
                        archive[i] = entry with { Needs = [last] };
                    }
                }
            }

            archive.InsertRange(archive.FindIndex(entry => entry.Number == owner) + 1, added.OrderBy(entry => entry.Kind != Column));
        }

        foreach (var part in plan.Objects.Values.Where(part => part.Sql is not null && !numbers.Contains(part.Item)))
        {
            // Detaching a partition in the past state drops the foreign keys to its parent. Such a key uses the SQL that was saved earlier.
            string? sql = await ClauseAsync(sessions.Past, part.Item, cancellation);
            archive.Add(new DumpEntry(sql is null ? "FK CONSTRAINT" : Clause, "", part.Name, sql ?? part.Sql!, "", "")
            {
                Id = (part.Item.Catalog, part.Item.Oid),
                Number = --last,
                Needs = await NeedsAsync(part.Item),
                Section = DumpEntry.AfterRows,
            });
        }

        return columns;

        async Task<List<int>> NeedsAsync(CatalogObject item) =>
            [.. (await References.ReadAsync(sessions.Past, item, cancellation)).SelectMany(named => numbers[named.Whole])];
    }
}
