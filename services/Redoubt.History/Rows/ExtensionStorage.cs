using System.Text.Json;
using Npgsql;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Rows;

/// <summary>
/// Finds tables whose rows an extension keeps elsewhere, without knowing any extension. To show such rows it must change the plan of a
/// query, and to know the table it must list it in a catalog of its own.
/// </summary>
internal static class ExtensionStorage
{
    /// <summary>A table with another access method than the heap may have a scan of its own, and still holds all its rows.</summary>
    private const string Scanned = """
        SELECT format('%I.%I', nspname, relname), nspname::text, relname::text, amname = 'heap', relhassubclass
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_am a ON a.oid = relam
        WHERE c.oid = ANY ($1::oid[]) AND relkind = 'r' AND EXISTS (SELECT FROM pg_extension WHERE oid >= 16384) ORDER BY c.oid
        """;

    /// <summary>For each table of an extension that can name a relation, a query for those among $1 that it names.</summary>
    private const string Catalogs = """
        SELECT extname::text, format($q$
            SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = ANY ($1::oid[]) AND EXISTS (
              SELECT FROM %s t WHERE c.oid = ANY (ARRAY[%s]::oid[]) OR ARRAY[n.nspname, c.relname] <@ ARRAY[%s]::name[]) $q$,
          c.oid::regclass, string_agg(format('t.%I', attname), ', ') FILTER (WHERE atttypid = 'regclass'::regtype),
          string_agg(format('t.%I', attname), ', ') FILTER (WHERE atttypid = 'name'::regtype))
        FROM pg_extension e JOIN pg_depend ON (refclassid, refobjid, deptype) = (e.tableoid, e.oid, 'e')
          JOIN pg_class c ON (c.tableoid, c.oid) = (classid, objid) AND relkind = 'r'
          JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND atttypid IN ('regclass'::regtype, 'name'::regtype)
        GROUP BY extname, c.oid
        """;

    /// <summary>Refuses tables of which a query shows other rows than their own files hold. Give children and partitions too.</summary>
    public static async Task RefuseElsewhereAsync(NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        if (await ElsewhereAsync(connection, tables, cancellation) is [var table, ..])
        {
            throw HistoryException.WithRemedies(
                $"An extension keeps rows of {table} outside that table", "copy them from a branch, with COPY (SELECT ...).");
        }
    }

    /// <summary>The names of the tables of which a query shows other rows than their own files hold.</summary>
    public static async Task<List<string>> ElsewhereAsync(
        NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation) =>
        (await PlansAsync(connection, tables, cancellation)).ConvertAll(found => found.Table);

    /// <summary>The name of a table whose rows an extension stores in one of <paramref name="tables"/>; null if there is none.</summary>
    public static async Task<string?> OwnerAsync(NpgsqlConnection connection, IReadOnlyList<Table> tables, CancellationToken cancellation)
    {
        if ((await ListedAsync(connection, [.. tables.Select(table => table.Oid)], cancellation)).Count == 0)
        {
            return null;
        }

        var all = await connection.OidsAsync("SELECT oid FROM pg_class WHERE relkind = 'r' AND relpersistence <> 't'", cancellation);
        var plans = await PlansAsync(connection, (await ListedAsync(connection, all, cancellation)).Keys, cancellation);
        return plans.Find(owner => tables.Any(table => table.Display != owner.Table && Reads(owner.Plan, table))).Table;
    }

    private static bool Reads(JsonElement node, Table table) =>
        (node.TryGetProperty("Relation Name", out var name) && name.ValueEquals(table.Name)
            && node.GetProperty("Schema").ValueEquals(table.Schema))
        || (node.TryGetProperty("Plans", out var below) && below.EnumerateArray().Any(each => Reads(each, table)));

    private static async Task<List<(string Table, JsonElement Plan)>> PlansAsync(
        NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        List<(string, JsonElement)> found = [];
        foreach (var (display, schema, name, isHeap, isParent) in await connection.RowsAsync(
            Scanned, row => (row.GetString(0), row.GetString(1), row.GetString(2), row.GetBoolean(3), row.GetBoolean(4)), cancellation,
            TableCatalog.Oids(tables)))
        {
            // ONLY is used just for a table with children, because an extension may take it as a request for the file's own rows.
            var plans = await connection.TextsAsync(
                $"EXPLAIN (FORMAT JSON, VERBOSE) SELECT FROM {(isParent ? "ONLY " : "")}{display}", cancellation, 0);
            using var plan = JsonDocument.Parse(plans[0]);
            if (ReadsElsewhere(plan.RootElement[0].GetProperty("Plan"), schema, name, isHeap))
            {
                found.Add((display, plan.RootElement[0].GetProperty("Plan").Clone()));
            }
        }

        return found;
    }

    /// <summary>Whether a node of <c>EXPLAIN (FORMAT JSON, VERBOSE)</c> does more than scan one table.</summary>
    public static bool ReadsElsewhere(JsonElement node, string schema, string name, bool isHeap) =>
        (node.TryGetProperty("Relation Name", out var relation)
            && !(relation.ValueEquals(name) && node.GetProperty("Schema").ValueEquals(schema)))
        || (node.GetProperty("Node Type").ValueEquals("Custom Scan") && (isHeap || relation.ValueKind == JsonValueKind.Undefined))
        || (node.TryGetProperty("Plans", out var below) && below.EnumerateArray().Any(each => ReadsElsewhere(each, schema, name, isHeap)));

    /// <summary>By table: the extension whose catalog lists it, as a <c>regclass</c> or in two columns of type <c>name</c>.</summary>
    public static async Task<Dictionary<uint, string>> ListedAsync(
        NpgsqlConnection connection, IReadOnlyCollection<uint> tables, CancellationToken cancellation)
    {
        Dictionary<uint, string> listed = [];
        foreach (var (extension, query) in await connection.RowsAsync(Catalogs, row => (row.GetString(0), row.GetString(1)), cancellation))
        {
            foreach (uint table in await connection.OidsAsync(query, cancellation, TableCatalog.Oids(tables)))
            {
                listed[table] = extension;
            }
        }

        return listed;
    }
}
