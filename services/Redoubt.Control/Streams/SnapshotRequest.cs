using System.Globalization;

namespace Redoubt.Control.Streams;

/// <summary>Makes entries for <see cref="StreamDefinition.SnapshotRequests"/>.</summary>
public static class SnapshotRequest
{
    /// <summary>A request that no earlier one equals: its value is the time.</summary>
    /// <param name="tables">Names as in SQL; none: all tables.</param>
    public static Dictionary<string, string> For(IEnumerable<string> tables)
    {
        string now = DateTime.UtcNow.ToString("O", CultureInfo.InvariantCulture);
        return tables.DefaultIfEmpty(StreamDefinition.AllTables).ToDictionary(table => table, _ => now, StringComparer.Ordinal);
    }
}
