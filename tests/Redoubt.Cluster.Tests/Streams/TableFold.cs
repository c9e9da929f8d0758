using System.Globalization;
using System.Text.Json;
using Row = System.Collections.Generic.SortedDictionary<string, string>;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>
/// Folds the events of a <see cref="Workload"/> table by key, and throws <see cref="InvalidDataException"/> at one that does not fit.
/// A row's <c>version</c> shows a gap, a repeat or a swap. Each transaction ends by writing the number of its events into a tally row,
/// whose version shows a lost transaction: so a row that was inserted and deleted again cannot go missing unseen either.
/// </summary>
/// <param name="table">Its name.</param>
/// <param name="isOnePartition">Whether the events of a transaction must follow each other.</param>
internal sealed class TableFold(string table, bool isOnePartition = true)
{
    private const string Unavailable = "__debezium_unavailable_value";
    private readonly Dictionary<long, Row> _rows = [];

    /// <summary>For each transaction whose events and tally differ: by how many.</summary>
    private readonly Dictionary<long, long> _open = [];

    /// <summary>The rows before a new snapshot that it has not sent again. It must send exactly those, as it skips no change.</summary>
    private Dictionary<long, Row>? _replaced;

    /// <summary>The number of events for each operation.</summary>
    public SortedDictionary<string, long> Counts { get; } = new(StringComparer.Ordinal);

    public void Apply(IEnumerable<JsonElement> events)
    {
        foreach (var change in events)
        {
            if (Apply(change) is { } problem)
            {
                string text = change.GetRawText();
                throw new InvalidDataException($"{table}, event {Counts.Values.Sum()}: {problem}: {text[..Math.Min(text.Length, 2000)]}");
            }
        }
    }

    /// <summary>Demands that all transactions are whole, and that the result is these rows.</summary>
    public void AssertEquals(IReadOnlyCollection<JsonElement> rows)
    {
        if (_open.Count > 0)
        {
            throw new InvalidDataException($"{table}: events differ from their tallies: {string.Join(' ', _open.Take(10))}");
        }

        foreach (var row in rows.Select(RowOf))
        {
            if (!_rows.TryGetValue(Number(row, "id"), out var folded) || !folded.SequenceEqual(row))
            {
                throw new InvalidDataException($"{table} has {Show(row)}, and its events give {Show(folded)}");
            }
        }

        if (rows.Count != _rows.Count)
        {
            throw new InvalidDataException($"{table} has {rows.Count} rows, and its events give {_rows.Count}");
        }
    }

    private static Row RowOf(JsonElement row) => new(
        row.EnumerateObject().Where(column => column.Value.ValueKind != JsonValueKind.Null)
            .ToDictionary(c => c.Name, c => c.Value.ToString()),
        StringComparer.Ordinal);

    private static long Number(Row row, string column) => long.Parse(row[column], CultureInfo.InvariantCulture);

    private static string Show(Row? row) =>
        row is null ? "no row" : string.Join(' ', row.Select(c => $"{c.Key}={c.Value[..Math.Min(c.Value.Length, 40)]}"));

    /// <returns>What is wrong with it; null if it fits.</returns>
    private string? Apply(JsonElement change)
    {
        string op = change.GetProperty("op").GetString()!;
        Counts[op] = Counts.GetValueOrDefault(op) + 1;
        if (op != "r" && _replaced is not null)
        {
            (int missing, _replaced) = (_replaced.Count, null);
            if (missing > 0)
            {
                return $"the snapshot before it lacks {missing} rows";
            }
        }

        if (op == "t" && change.GetProperty("source").GetProperty("txId").ValueKind == JsonValueKind.Null)
        {
            _replaced = new(_rows);
            _rows.Clear();
            return _open.Count > 0 ? $"the transaction before it differs from its tally: {_open.First()}" : null;
        }

        if (op == "t")
        {
            _rows.Clear();
            return Count(change, 1);
        }

        var row = RowOf(change.GetProperty(op == "d" ? "before" : "after"));
        long id = Number(row, "id");
        var known = _rows.GetValueOrDefault(id);
        string? problem = op switch
        {
            _ when row.GetValueOrDefault("note") == Workload.RolledBack => "it was rolled back",
            "r" when _replaced is not null && !(_replaced.Remove(id, out var old) && old.SequenceEqual(row)) =>
                "the changes before the snapshot do not give this row",
            "r" when isOnePartition && Counts.Count > 1 && _replaced is null => "a row of the snapshot follows a change",
            "r" or "c" when known is not null => $"the row exists as {Show(known)}",
            "u" or "d" when known is null => "there is no such row",
            "c" when Number(row, "version") != 1 => "a new row has version 1",
            "u" when Number(row, "version") != Number(known!, "version") + 1 => $"it does not follow {Show(known)}",
            "u" or "d" when table == Workload.FullTable && !RowOf(change.GetProperty("before")).SequenceEqual(known!) =>
                $"its old row is not {Show(known)}",
            _ => null,
        };
        if (problem is not null)
        {
            return problem;
        }

        if (op == "u" && row.GetValueOrDefault("body") == Unavailable && known!.TryGetValue("body", out string? body))
        {
            row["body"] = body;
        }

        _rows[id] = row;
        if (op == "d")
        {
            _rows.Remove(id);
        }

        return op == "r" ? null : Count(change, op == "u" && row.ContainsKey("tally") ? -Number(row, "tally") : 1);
    }

    private string? Count(JsonElement change, long events)
    {
        long transaction = change.GetProperty("source").GetProperty("txId").GetInt64();
        if (isOnePartition && _open.Count > 0 && !_open.ContainsKey(transaction))
        {
            return $"the transaction before it differs from its tally: {_open.First()}";
        }

        if ((_open[transaction] = _open.GetValueOrDefault(transaction) + events) == 0)
        {
            _open.Remove(transaction);
        }

        return null;
    }
}
