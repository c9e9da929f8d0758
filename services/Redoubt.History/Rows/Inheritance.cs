using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Rows;

/// <summary>Finds a table's parents and children, by partitioning or inheritance. DDL on a parent changes them all.</summary>
internal static class Inheritance
{
    private const string Descendants = """
        WITH RECURSIVE family (oid) AS (SELECT $1::oid UNION SELECT inhrelid FROM family JOIN pg_inherits ON inhparent = family.oid)
        SELECT oid FROM family
        """;

    private const string Ancestors = """
        WITH RECURSIVE up (oid) AS (SELECT unnest($1::text::oid[]) UNION SELECT inhparent FROM up JOIN pg_inherits ON inhrelid = up.oid)
        SELECT oid FROM up WHERE oid <> ALL ($1::text::oid[]) ORDER BY 1
        """;

    /// <summary>A query for the column $2 in each topmost table from which the table $1 has it.</summary>
    private const string Origins = """
        WITH RECURSIVE links AS (
          SELECT inhrelid, inhparent FROM pg_inherits JOIN pg_attribute ON attrelid = inhparent AND attname = $2::name),
        up (oid) AS (SELECT $1::oid UNION SELECT inhparent FROM up JOIN links ON inhrelid = up.oid)
        SELECT format('SELECT %I FROM %I.%I', $2::name, nspname, relname)
        FROM up JOIN pg_class c USING (oid) JOIN pg_namespace n ON n.oid = relnamespace
        WHERE c.oid NOT IN (SELECT inhrelid FROM links) ORDER BY 1
        """;

    /// <summary>A table, and then its partitions and children at any depth. Empty if it does not exist.</summary>
    public static async Task<List<Table>> FamilyAsync(NpgsqlConnection state, uint root, CancellationToken cancellation)
    {
        var oids = await state.OidsAsync(Descendants, cancellation, (long)root);
        var tables = await TableCatalog.ReadAsync(state, oids, cancellation);
        return [.. tables.Values.OrderBy(table => table.Oid != root).ThenBy(table => table.Oid)];
    }

    /// <summary>The parents of the tables at any height, without the tables themselves.</summary>
    public static Task<List<uint>> AncestorsAsync(NpgsqlConnection state, IEnumerable<uint> tables, CancellationToken cancellation) =>
        state.OidsAsync(Ancestors, cancellation, TableCatalog.Oids(tables));

    /// <summary>A subquery for FROM, with a column's values in all tables that share it. The table itself may have no row left.</summary>
    public static async Task<string> RowsSharingAsync(NpgsqlConnection state, Table table, Column column, CancellationToken cancellation) =>
        $"({string.Join(" UNION ALL ", await state.TextsAsync(Origins, cancellation, (long)table.Oid, column.Name))})";
}
