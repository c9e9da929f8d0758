using Redoubt.Control.Values;
using Redoubt.Wal;
using static Redoubt.Processes.SplitMix;

namespace Redoubt.History.Listing;

/// <summary>A past state's names: those of one database's tables, except temporary ones, and those of all databases.</summary>
/// <param name="database">The OID of the database that has the tables.</param>
/// <param name="tables">Empty if that database does not exist.</param>
internal sealed class PastCatalog(Dictionary<uint, HeapRow> databases, uint database, List<PastTable> tables)
{
    /// <summary>Offsets of <c>encoding</c> and <c>datconnlimit</c> in <c>pg_database</c>.</summary>
    public const int EncodingAt = 72, ConnectionLimitAt = 80;

    private readonly Dictionary<uint, PastTable> _byOid = tables.ToDictionary(table => table.Oid);
    private readonly ILookup<RelFileLocator, PastTable> _byFile = tables.ToLookup(table => table.File);

    public IReadOnlyList<PastTable> Tables => tables;

    public IEnumerable<uint> Databases => databases.Keys;

    /// <summary>
    /// A hash of the tables' names, files and parents, independent of their order. It uses the xmin of each catalog row, which every change
    /// of the row replaces. Equal hashes thus mean that nothing changed between two states, except that tables may have come and gone.
    /// </summary>
    public ulong Fingerprint => tables.Aggregate(
        0UL, (sum, table) => sum + Mix(Mix(((ulong)table.Oid << 32) | table.Row.Xmin) ^ table.File.SpcOid) + Mix(table.Schema?.Xmin ?? 0)
            + table.Inherits.Aggregate(0UL, (links, parent) => links + Mix(((ulong)parent << 32) | table.Oid)));

    private uint Encoding => databases.TryGetValue(database, out var row) ? row.UInt32(EncodingAt) : 0;

    public string? DatabaseName(uint oid) => databases.TryGetValue(oid, out var row) ? SqlNames.Decode(row.Name, encoding: 0) : null;

    /// <summary>Whether <c>DROP DATABASE</c> has set the connection limit to -2 (DATCONNLIMIT_INVALID_DB, catalog/pg_database.h).</summary>
    public bool IsBeingDropped(uint oid) => databases.TryGetValue(oid, out var row) && unchecked((int)row.UInt32(ConnectionLimitAt)) == -2;

    public PastTable? WithOid(uint oid) => _byOid.GetValueOrDefault(oid);

    public PastTable? WithFile(RelFileLocator file) => _byFile[file].FirstOrDefault();

    /// <summary>The table, then the table that it is a partition of, and so on up to the root.</summary>
    public IEnumerable<PastTable> Lineage(PastTable table)
    {
        for (var next = table; next is not null; next = WithOid(next.Parent))
        {
            yield return next;
        }
    }

    /// <summary>All tables above a table, whether it is their partition or inherits from them.</summary>
    public IEnumerable<PastTable> Ancestors(PastTable table) =>
        table.Inherits.Select(WithOid).OfType<PastTable>().SelectMany(parent => Ancestors(parent).Prepend(parent));

    /// <summary>The table's name as in SQL, with its schema.</summary>
    public string NameOf(PastTable table) =>
        (table.Schema is { } schema ? SqlIdentifier.QuoteIfNeeded(SqlNames.Decode(schema.Name, Encoding)) + "." : "")
        + SqlIdentifier.QuoteIfNeeded(SqlNames.Decode(table.Row.Name, Encoding));

    /// <summary>Whether the table has this name. A name without a schema matches in any schema.</summary>
    public bool IsNamed(PastTable table, (string? Schema, string Name) name) => SqlNames.Decode(table.Row.Name, Encoding) == name.Name
        && (name.Schema is null || (table.Schema is { } schema && SqlNames.Decode(schema.Name, Encoding) == name.Schema));
}
