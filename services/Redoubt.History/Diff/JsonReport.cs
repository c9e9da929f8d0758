using System.Text.Encodings.Web;
using System.Text.Json;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;

namespace Redoubt.History.Diff;

/// <summary>Writes <c>diff -o json</c>: every row, with each value as PostgreSQL's text. docs/reference/diff.md has the members.</summary>
internal sealed class JsonReport : IDiffReport
{
    private const int Piece = 1 << 16;

    private readonly Stream _output;
    private readonly Utf8JsonWriter _json;

    public JsonReport(Stream output, string fromLsn, string toLsn)
    {
        _output = output;
        _json = new Utf8JsonWriter(
            output, new JsonWriterOptions { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        _json.WriteStartObject();
        _json.WriteString("fromLsn", fromLsn);
        _json.WriteString("toLsn", toLsn);
        _json.WriteStartArray("databases");
    }

    public Task AddAsync(StatePair states, CancellationToken cancellation)
    {
        _json.WriteStartObject();
        _json.WriteString("name", states.Name);
        _json.WriteString("change", states.Change);
        Array.ForEach(["schema", "tables", "sequences", "largeObjects", "notCompared"], name => _json.WriteStrings(name, []));
        _json.WriteEndObject();
        return Task.CompletedTask;
    }

    public async Task AddAsync(DatabaseDiff diff, CancellationToken cancellation)
    {
        bool isOpen = false;
        void Open()
        {
            if (!isOpen)
            {
                isOpen = true;
                BeginDatabase(diff);
            }
        }

        foreach (var pair in diff.Tables)
        {
            RowCounts counts = default;
            await foreach (var row in diff.RowsAsync(pair, cancellation))
            {
                if (counts.All == 0)
                {
                    Open();
                    BeginTable(pair);
                }

                counts = counts.With(row);
                _json.WriteStartObject();
                _json.WriteString("operation", RowCounts.Operation(row));
                Values("before", pair, row.Before);
                Values("after", pair, row.After);
                _json.WriteEndObject();
                if (_json.BytesPending > Piece)
                {
                    await _json.FlushAsync(cancellation);
                }
            }

            if (counts.All > 0)
            {
                _json.WriteEndArray();
                _json.WriteNumber("inserted", counts.Inserted);
                _json.WriteNumber("updated", counts.Updated);
                _json.WriteNumber("deleted", counts.Deleted);
                _json.WriteEndObject();
            }
        }

        if (isOpen || diff.Schema.Count + diff.Sequences.Count + diff.LargeObjects.Count > 0)
        {
            Open();
            EndDatabase(diff);
        }
    }

    public async Task EndAsync(IReadOnlyList<SchemaChange> shared, CancellationToken cancellation)
    {
        _json.WriteEndArray();
        _json.WriteObjects("shared", shared, Definition);
        _json.WriteEndObject();
        await _json.FlushAsync(cancellation);
        _output.WriteByte((byte)'\n');
    }

    public ValueTask DisposeAsync() => _json.DisposeAsync();

    private void BeginDatabase(DatabaseDiff diff)
    {
        _json.WriteStartObject();
        _json.WriteString("name", diff.States.Name);
        _json.WriteString("change", "changed");
        _json.WriteObjects("schema", diff.Schema, Definition);
        _json.WriteStartArray("tables");
    }

    private void Definition(SchemaChange change)
    {
        _json.WriteString("change", change.Change);
        _json.WriteString("kind", change.Kind);
        _json.WriteString("name", change.Name);
        _json.WriteString("earlierName", change.EarlierName);
        _json.WriteString("before", change.Before);
        _json.WriteString("after", change.After);
    }

    private void EndDatabase(DatabaseDiff diff)
    {
        _json.WriteEndArray();
        _json.WriteObjects("sequences", diff.Sequences, change =>
        {
            Name(change.Sequence);
            _json.WriteString("before", change.Before is { } before ? $"{before.Value}" : null);
            _json.WriteString("after", $"{change.After.Value}");
            _json.WriteBoolean("isCalled", change.After.IsCalled);
        });
        _json.WriteObjects("largeObjects", diff.LargeObjects, change =>
        {
            _json.WriteNumber("oid", change.Oid);
            _json.WriteString("change", change.Change);
        });
        _json.WriteObjects("notCompared", diff.NotCompared, one =>
        {
            Name(one.Table);
            _json.WriteString("reason", one.Reason);
        });
        _json.WriteEndObject();
    }

    private void BeginTable(TablePair pair)
    {
        _json.WriteStartObject();
        Name(pair.Table);
        _json.WriteString("kind", pair.Table.Kind == 'm' ? "materialized view" : "table");
        _json.WriteString("change", StatePair.ChangeOf(pair.Before, pair.After) ?? "changed");
        _json.WriteObjects("columns", pair.Columns, column =>
        {
            _json.WriteString("name", column.Name);
            _json.WriteString("type", column.Type);
        });
        _json.WriteStrings("key", pair.Key.Select(i => pair.Columns[i].Name));
        _json.WriteStartArray("rows");
    }

    private void Name(Table table)
    {
        _json.WriteString("schema", table.Schema);
        _json.WriteString("name", table.Name);
    }

    private void Values(string name, TablePair pair, Row? row)
    {
        if (row is null)
        {
            _json.WriteNull(name);
            return;
        }

        _json.WriteStartObject(name);
        foreach (var (column, value) in pair.Columns.Zip(row.Values))
        {
            if (value is not { Length: > Piece })
            {
                _json.WriteString(column.Name, value);
                continue;
            }

            // Utf8JsonWriter refuses a single value of more than 166 MB, so a long one is written in segments.
            _json.WritePropertyName(column.Name);
            for (int at = 0; at < value.Length; at += Piece)
            {
                _json.WriteStringValueSegment(value.AsSpan(at, Math.Min(Piece, value.Length - at)), at + Piece >= value.Length);
                _json.Flush();
            }
        }

        _json.WriteEndObject();
    }
}
