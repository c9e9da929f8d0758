using Npgsql;

namespace Redoubt.History.Scripts;

/// <summary>Parameters and results of this folder's catalog queries.</summary>
internal static class CatalogRows
{
    public static uint Oid(this NpgsqlDataReader row, int column) => row.GetFieldValue<uint>(column);

    public static string? Text(this NpgsqlDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);
}
