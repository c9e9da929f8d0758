using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>A row of a system catalog, as <c>pg_depend</c> identifies it. A past state and the live database share OIDs.</summary>
/// <param name="Column">The <c>attnum</c> if it is a column.</param>
internal readonly record struct CatalogObject(uint Catalog, uint Oid, int Column = 0)
{
    public const uint Types = 1247, Functions = 1255, Relations = 1259, Constraints = 2606, LargeObjects = 2613, Schemas = 2615;
    public const uint Attributes = 1249, Databases = 1262, Defaults = 2604, PublishedTables = 6106, PublishedSchemas = 6237;

    /// <summary>The object as the arguments of a query that has <c>$1::oid, $2::oid, $3</c>.</summary>
    public object[] Arguments => [(long)Catalog, (long)Oid, Column];

    /// <summary>The relation if this is a column; otherwise the object itself.</summary>
    public CatalogObject Whole => this with { Column = 0 };

    /// <summary>The objects as three parallel arrays, for a query that has <c>unnest($1::oid[], $2::oid[], $3::int4[])</c>.</summary>
    public static object[] ArgumentsOf(IReadOnlyCollection<CatalogObject> items) =>
    [
        TableCatalog.Oids(items.Select(item => item.Catalog)), TableCatalog.Oids(items.Select(item => item.Oid)),
        TableCatalog.Oids(items.Select(item => (uint)item.Column)),
    ];

    /// <summary>Reads the catalog, the OID and the column number from the first three columns.</summary>
    public static CatalogObject ReadColumn(NpgsqlDataReader row) => Read(row) with { Column = row.GetInt32(2) };

    public static CatalogObject Read(NpgsqlDataReader row) => new(row.Oid(0), row.Oid(1));

    /// <summary>The object's kind and name, such as <c>view public.open_orders</c>; null if the session's database lacks it.</summary>
    public Task<string?> DescribeAsync(NpgsqlConnection connection, CancellationToken cancellation) => connection.ScalarAsync<string>(
        """
        SELECT type || ' ' || identity FROM pg_identify_object($1::oid, $2::oid, $3)
        WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE (attrelid, attnum) = ($2::oid, $3) AND attisdropped)
        """,
        cancellation, Arguments);

    /// <summary>Looks up this object's past name in the live database, and returns the OID that has it there, or null.</summary>
    /// <remarks>A failed lookup aborts an open transaction. Inside one, use this only for an object that must exist.</remarks>
    public async Task<uint?> FindByNameAsync(Sessions sessions, CancellationToken cancellation)
    {
        var address = await sessions.Past.RowsAsync(
            "SELECT type, object_names::text, object_args::text FROM pg_identify_object_as_address($1::oid, $2::oid, $3)",
            row => new object[] { row.GetString(0), row.GetString(1), row.GetString(2) }, cancellation, Arguments);
        try
        {
            return await sessions.Live.ScalarAsync<uint>(
                "SELECT objid FROM pg_get_object_address($1, $2::text[], $3::text[])", cancellation, address[0]);
        }
        catch (PostgresException e) when (e.SqlState[..2] is "42" or "3F" or "22")
        {
            return null;
        }
    }

    /// <summary>Whether the live database has an object of the same name. Call it inside a transaction.</summary>
    public async Task<bool> HasNamesakeAsync(Sessions sessions, CancellationToken cancellation)
    {
        await sessions.Live.ExecuteAsync("SAVEPOINT lookup", cancellation);
        bool found = await FindByNameAsync(sessions, cancellation) is not null;
        await sessions.Live.ExecuteAsync("ROLLBACK TO lookup; RELEASE lookup", cancellation);
        return found;
    }

    public override string ToString() => $"{Catalog}/{Oid}/{Column}";
}
