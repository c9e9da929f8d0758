using Npgsql;

namespace Redoubt.Migration.Servers;

internal static class CatalogRows
{
    /// <summary>The first two columns, which are the OIDs of a catalog and of its row.</summary>
    public static (uint Class, uint Id) Address(this NpgsqlDataReader row) => (row.GetFieldValue<uint>(0), row.GetFieldValue<uint>(1));
}
