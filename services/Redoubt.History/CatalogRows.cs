using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History;

/// <summary>Reads OIDs and nullable texts from the results of catalog queries.</summary>
internal static class CatalogRows
{
    public static uint Oid(this NpgsqlDataReader row, int column) => row.GetFieldValue<uint>(column);

    public static string? Text(this NpgsqlDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);

    /// <summary>The first column of every row, which must be an OID.</summary>
    public static Task<List<uint>> OidsAsync(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments) =>
        connection.RowsAsync(sql, row => row.Oid(0), cancellation, arguments);
}
