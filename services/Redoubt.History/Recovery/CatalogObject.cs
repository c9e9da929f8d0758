using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>A row of a system catalog, as <c>pg_depend</c> names it. A past state and the live database agree on OIDs.</summary>
/// <param name="Catalog">The OID of the catalog.</param>
/// <param name="Oid">Of the row.</param>
/// <param name="Column">The <c>attnum</c> if it is a column.</param>
internal readonly record struct CatalogObject(uint Catalog, uint Oid, int Column = 0)
{
    public const uint Types = 1247, Functions = 1255, Relations = 1259, Constraints = 2606, LargeObjects = 2613, Schemas = 2615;

    private object[] Arguments => [(long)Catalog, (long)Oid, Column];

    /// <summary>From the first two columns.</summary>
    public static CatalogObject Read(NpgsqlDataReader row) => new(row.GetFieldValue<uint>(0), row.GetFieldValue<uint>(1));

    /// <summary>Its kind and name, such as <c>view public.open_orders</c>; null if that state lacks it.</summary>
    public Task<string?> DescribeAsync(NpgsqlConnection connection, CancellationToken cancellation) => connection.ScalarAsync<string>(
        "SELECT type || ' ' || identity FROM pg_identify_object($1::oid, $2::oid, $3)", cancellation, Arguments);

    /// <summary>The OID of the live object that has the name which this one has in the past state; null without one.</summary>
    /// <remarks>Within a transaction it must exist.</remarks>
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
}
