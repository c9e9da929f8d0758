using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Finds the objects that a definition names. It fits the live database only if they have kept their names.</summary>
internal static class References
{
    /// <summary>Includes the references of internal parts, such as a view's rule, and their owners, such as an extension.</summary>
    private const string Query = """
        WITH RECURSIVE named (catalog, oid, sub) AS (
          SELECT refclassid, refobjid, refobjsubid FROM pg_depend WHERE (classid, objid, objsubid) IN (
            SELECT $1::oid, $2::oid, $3 UNION ALL
            SELECT classid, objid, objsubid FROM pg_depend WHERE (refclassid, refobjid, refobjsubid, deptype) = ($1::oid, $2::oid, $3, 'i'))
          UNION
          SELECT refclassid, refobjid, 0 FROM named JOIN pg_depend ON (classid, objid) = (catalog, oid) AND deptype IN ('i', 'e'))
        SELECT * FROM named WHERE (catalog, oid) NOT IN (SELECT tableoid, oid FROM pg_class WHERE relkind IN ('i', 'I'))
          AND (catalog, oid) NOT IN (SELECT tableoid, oid FROM pg_type WHERE typrelid <> 0 OR typelem <> 0 OR typtype = 'm')
        """;

    public static Task<List<CatalogObject>> ReadAsync(NpgsqlConnection past, CatalogObject item, CancellationToken cancellation) =>
        past.RowsAsync(Query, CatalogObject.ReadColumn, cancellation, item.Arguments);

    /// <summary>Describes the first of these objects that has another name in the live database; null if none has.</summary>
    public static async Task<string?> RenamedAsync(Sessions sessions, IEnumerable<CatalogObject> named, CancellationToken cancellation)
    {
        foreach (var item in named.Where(item => item.Catalog is CatalogObject.Relations or CatalogObject.Types or CatalogObject.Functions))
        {
            if (await item.DescribeAsync(sessions.Live, cancellation) is { } now
                && await item.DescribeAsync(sessions.Past, cancellation) is { } then && then != now)
            {
                return $"it uses {then}, which is now {now}";
            }
        }

        return null;
    }
}
