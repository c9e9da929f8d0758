namespace Redoubt.History.Undo;

/// <summary>Users' names and values for a terminal.</summary>
internal static class PlainText
{
    /// <summary>The text with its control characters escaped.</summary>
    public static string Of(string text) =>
        text.Any(char.IsControl) ? string.Concat(text.Select(c => char.IsControl(c) ? $"\\x{(int)c:x2}" : c.ToString())) : text;

    /// <summary>Such as "1 row" and "2 rows".</summary>
    public static string Rows(long count) => count == 1 ? "1 row" : $"{count} rows";
}
