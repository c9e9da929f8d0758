using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>A table, partitioned table, materialized view or TOAST table in a past state.</summary>
/// <param name="Row">Its row of <c>pg_class</c>.</param>
/// <param name="Schema">Its row of <c>pg_namespace</c>; null: the version cannot be told.</param>
/// <param name="File">Its number is 0 if the table has no file.</param>
/// <param name="Parent">OID of the table whose partition it is; 0: none.</param>
/// <param name="Inherits">OIDs of that table, or of those that it inherits from.</param>
/// <param name="IsListed">False for TOAST tables, and for catalogs except <c>pg_largeobject</c>.</param>
internal sealed record PastTable(HeapRow Row, HeapRow? Schema, RelFileLocator File, uint Parent, uint[] Inherits, bool IsListed)
{
    public uint Oid => Row.Oid;
}
