using Npgsql;

namespace Redoubt.History.Scripts;

/// <summary>Parameters and results of this folder's catalog queries.</summary>
internal static class CatalogRows
{
    /// <summary>The argument for <c>$1::text::oid[]</c>.</summary>
    public static string Oids(IEnumerable<uint> oids) => $"{{{string.Join(',', oids)}}}";

    public static uint Oid(this NpgsqlDataReader row, int column) => row.GetFieldValue<uint>(column);

    public static string? Text(this NpgsqlDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);
}
