using System.Text.Json;

namespace Redoubt.WebConsole.Server;

/// <summary>The beginning of <c>undo -o json</c>: as much as a page can show.</summary>
internal sealed class UndoExcerpt
{
    private const int MostRows = 100, LongestSql = 200_000;

    public string? Time { get; private set; }

    public string? Database { get; private set; }

    public List<JsonElement> Notes { get; } = [];

    /// <summary>The first rows that an undo would change.</summary>
    public List<JsonElement> Rows { get; } = [];

    /// <summary>Each table's columns in their order. A browser moves a row's member such as <c>2024</c> to the front.</summary>
    public Dictionary<string, string[]> Columns { get; } = [];

    /// <summary>The number of rows. It is only a lower bound unless <see cref="IsCounted"/>.</summary>
    public long RowCount { get; private set; }

    /// <summary>The first rows that are in conflict, because they have changed since.</summary>
    public List<JsonElement> Conflicts { get; } = [];

    /// <inheritdoc cref="RowCount"/>
    public long ConflictCount { get; private set; }

    /// <summary>Null if conflicts block the undo, or the script is too long. It is never cut, because somebody might run it.</summary>
    public string? Sql { get; private set; }

    /// <summary>Whether the document was read to its end.</summary>
    public bool IsWhole { get; private set; }

    /// <summary>Whether the counts cover all rows. If not, a conflict count of 0 does not prove that there are none.</summary>
    public bool IsCounted { get; private set; }

    /// <param name="json">The document, or its beginning.</param>
    public static UndoExcerpt Of(ReadOnlySpan<byte> json)
    {
        var excerpt = new UndoExcerpt();
        var reader = new Utf8JsonReader(json, isFinalBlock: false, default);
        while (reader.Read())
        {
            excerpt.IsWhole = reader is { TokenType: JsonTokenType.EndObject, CurrentDepth: 0 };
            if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 } && reader.GetString() is { } name && reader.Read())
            {
                excerpt.Take(name, ref reader);
            }
        }

        excerpt.IsCounted |= excerpt.IsWhole;
        foreach (var row in excerpt.Rows.Concat(excerpt.Conflicts))
        {
            var values = row.GetProperty("wanted") is { ValueKind: JsonValueKind.Object } wanted ? wanted : row.GetProperty("present");
            excerpt.Columns.TryAdd(row.GetProperty("table").GetString()!, [.. values.EnumerateObject().Select(column => column.Name)]);
        }

        return excerpt;
    }

    /// <returns>The count of the array's whole items.</returns>
    private static long ReadFirst(ref Utf8JsonReader reader, List<JsonElement> first)
    {
        long count = 0;
        for (; reader.Read() && reader.TokenType != JsonTokenType.EndArray; count++)
        {
            if (count < MostRows && JsonElement.TryParseValue(ref reader, out var item))
            {
                first.Add(item.Value);
            }
            else if (!reader.TrySkip())
            {
                break;
            }
        }

        return count;
    }

    private void Take(string member, ref Utf8JsonReader reader)
    {
        switch (member)
        {
            case "time":
                Time = reader.GetString();
                break;
            case "database":
                Database = reader.GetString();
                break;
            case "notes":
                ReadFirst(ref reader, Notes);
                break;
            case "rowCount":
                RowCount = reader.GetInt64();
                break;
            case "conflictCount":
                // This member follows rowCount in the document, so both counts are known now.
                ConflictCount = reader.GetInt64();
                IsCounted = true;
                break;
            case "rows":
                RowCount = Math.Max(RowCount, ReadFirst(ref reader, Rows));
                break;
            case "conflicts":
                ConflictCount = Math.Max(ConflictCount, ReadFirst(ref reader, Conflicts));
                break;
            case "sql" when reader.ValueSpan.Length <= LongestSql:
                Sql = reader.GetString();
                break;
        }
    }
}
