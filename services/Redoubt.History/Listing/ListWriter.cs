using System.Globalization;
using System.Text;
using System.Text.Json;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>Prints the entries of <c>history</c>, a batch at a time.</summary>
internal sealed class ListWriter(Stream output, bool asJson) : IDisposable
{
    private static readonly string[] Headings = ["TIME (UTC)", "XID", "DATABASE", "ROWS", "CHANGES"];
    private readonly Utf8JsonWriter _json = new(output, new JsonWriterOptions { Indented = true });
    private int[]? _widths;
    private bool _hasBegun;

    /// <summary>Prints a batch. The first batch decides the widths of the columns, and the last one closes the JSON array.</summary>
    public async Task WriteAsync(List<HistoryEntry> entries, bool isLast, CancellationToken cancellation)
    {
        if (asJson)
        {
            if (!_hasBegun)
            {
                _json.WriteStartArray();
            }

            entries.ForEach(WriteJson);
            if (isLast)
            {
                _json.WriteEndArray();
            }

            await _json.FlushAsync(cancellation);
        }

        string jsonEnd = isLast ? "\n" : "";
        string text = asJson ? jsonEnd : Lines(entries);
        _hasBegun = true;
        await output.WriteAsync(Encoding.UTF8.GetBytes(text), cancellation);
        await output.FlushAsync(cancellation);
    }

    public void Dispose() => _json.Dispose();

    private static string[] Cells(HistoryEntry entry) =>
    [
        TransactionTime.ToMoment(entry.Commit.Time).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture),
        entry.Commit.Xid.ToString(CultureInfo.InvariantCulture),
        SqlNames.Printable(entry.Database),
        entry.Rows.ToString(CultureInfo.InvariantCulture),
        SqlNames.Printable(string.Join("; ", Changes(entry))),
    ];

    public static IEnumerable<string> Changes(HistoryEntry entry) =>
    [
        .. entry.Undone.Take(1).Select(xid => $"undo of {xid}{(entry.Undone.Count > 1 ? $" and {entry.Undone.Count - 1} more" : "")}"),
        .. entry.DroppedDatabases.Select(name => $"dropped database {name}"),
        .. entry.Dropped.Select(name => $"dropped {name}"),
        .. entry.Truncated.Select(name => $"truncated {name}"),
        .. entry.Rewritten.Select(name => $"rewrote {name}"),
        .. entry.Tables.Select(table => $"{table.Name}: " + string.Join(", ", Counts(table))),
        .. entry.Commit.Partial ? ["may have changed more before the history begins"] : Array.Empty<string>(),
    ];

    private static IEnumerable<string> Counts(TableRows table) =>
        new (long Rows, string Verb)[] { (table.Inserted, "inserted"), (table.Updated, "updated"), (table.Deleted, "deleted") }
            .Where(count => count.Rows > 0).Select(count => $"{count.Rows} {count.Verb}");

    private string Lines(List<HistoryEntry> entries)
    {
        List<string[]> lines = [.. entries.Select(Cells)];
        if (lines.Count > 0 && _widths is null)
        {
            lines.Insert(0, Headings);
            _widths = [.. Headings.Select((_, column) => lines.Max(cells => cells[column].Length))];
        }

        return string.Concat(lines.Select(cells => $"{cells[0].PadRight(_widths![0])}  {cells[1].PadRight(_widths[1])}  "
            + $"{cells[2].PadRight(_widths[2])}  {cells[3].PadLeft(_widths[3])}  {cells[4]}\n"));
    }

    private void WriteJson(HistoryEntry entry)
    {
        var commit = entry.Commit;
        _json.WriteStartObject();
        _json.WriteNumber("xid", commit.Xid);
        _json.WriteString("time", TransactionTime.ToMoment(commit.Time).UtcDateTime);
        _json.WriteString("lsn", new Lsn(commit.End).ToString());
        _json.WriteString("database", entry.Database);
        _json.WriteNumber("rows", entry.Rows);
        _json.WriteObjects("tables", entry.Tables, table =>
        {
            _json.WriteString("name", table.Name);
            _json.WriteNumber("inserted", table.Inserted);
            _json.WriteNumber("updated", table.Updated);
            _json.WriteNumber("deleted", table.Deleted);
            if (table.PartitionOf is { } parent)
            {
                _json.WriteString("partitionOf", parent);
            }
        });
        _json.WriteStrings("dropped", entry.Dropped);
        _json.WriteStrings("truncated", entry.Truncated);
        _json.WriteStrings("rewritten", entry.Rewritten);
        _json.WriteStrings("droppedDatabases", entry.DroppedDatabases);
        if (entry.Undone is [var undone, ..])
        {
            _json.WriteNumber("undoes", undone);
            _json.WriteArray("undoesAll", entry.Undone, _json.WriteNumberValue);
        }

        if (commit.Partial)
        {
            _json.WriteBoolean("partial", true);
        }

        _json.WriteEndObject();
    }
}
