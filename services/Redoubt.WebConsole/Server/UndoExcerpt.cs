using System.Text.Json;

namespace Redoubt.WebConsole.Server;

/// <summary>As much of <c>undo -o json</c> as a page can show.</summary>
internal sealed class UndoExcerpt
{
    private const int MostRows = 100, LongestSql = 200_000;

    public string? Time { get; private set; }

    public string? Database { get; private set; }

    public List<JsonElement> Notes { get; } = [];

    /// <summary>The first rows that an undo would change.</summary>
    public List<JsonElement> Rows { get; } = [];

    /// <summary>A lower bound unless <see cref="IsWhole"/>.</summary>
    public long RowCount { get; private set; }

    /// <summary>The first rows that have changed since.</summary>
    public List<JsonElement> Conflicts { get; } = [];

    /// <inheritdoc cref="RowCount"/>
    public long ConflictCount { get; private set; }

    /// <summary>Null: conflicts block the undo, or the script is too long. It is never a part, which somebody might run.</summary>
    public string? Sql { get; private set; }

    /// <summary>Whether the document was read to its end.</summary>
    public bool IsWhole { get; private set; }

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
            case "rows":
                RowCount = ReadFirst(ref reader, Rows);
                break;
            case "conflicts":
                ConflictCount = ReadFirst(ref reader, Conflicts);
                break;
            case "sql" when reader.ValueSpan.Length <= LongestSql:
                Sql = reader.GetString();
                break;
        }
    }
}
