using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>A checksum of the table definitions that an undo relies on. It is read first, and compared again under the locks.</summary>
internal sealed class Definitions
{
    /// <summary>For the tables <c>t</c>. A label counts for all of them, which saves following types through domains and arrays.</summary>
    private const string Facts = """
        LATERAL (
              SELECT concat(t, ' ', attnum, ' ', xmin) FROM pg_attribute WHERE attrelid = t
              UNION ALL SELECT oid::text FROM pg_constraint WHERE conrelid = t
              UNION ALL SELECT objid::text FROM pg_depend
                WHERE refclassid = 'pg_class'::regclass AND refobjid = t AND classid = 'pg_constraint'::regclass
              UNION ALL SELECT concat(oid, tgenabled) FROM pg_trigger WHERE tgrelid = t
              UNION ALL SELECT concat(oid, ev_enabled) FROM pg_rewrite WHERE ev_class = t
              UNION ALL SELECT concat(oid, enumlabel) FROM pg_enum) f (fact)
        """;

    private const string Sum = "sum(hashtext(concat(t::oid, fact) COLLATE \"C\"))";

    private readonly Dictionary<uint, long> _sums = [];

    public async Task AddAsync(NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        var rows = await connection.RowsAsync(
            $"SELECT t::oid, {Sum} FROM unnest($1::text::oid[]::regclass[]) t, {Facts} GROUP BY 1", row => (row.Oid(0), row.GetInt64(1)),
            cancellation, TableCatalog.Oids(tables));
        rows.ForEach(row => _sums.TryAdd(row.Item1, row.Item2));
    }

    /// <summary>PL/pgSQL that raises an error if one of the tables has changed.</summary>
    public string Guard(IReadOnlyList<TableChanges> tables) =>
        $"IF (SELECT {Sum} FROM unnest(ARRAY[{string.Join(", ", tables.Select(table => SqlText.Literal(table.Target.Table.Display)))}]"
        + $"::regclass[]) t, {Facts}) <> {tables.Sum(table => _sums.GetValueOrDefault(table.Target.Table.Oid))} THEN\n"
        + "    RAISE 'A table or an enum has been altered since this undo was prepared, so nothing was changed; run undo again.';"
        + "\n  END IF";
}
