using System.Globalization;

namespace Redoubt.History.Undo;

/// <summary>Users' names and values for a terminal.</summary>
internal static class PlainText
{
    /// <summary>The text with its control characters escaped.</summary>
    public static string Of(string text) =>
        text.Any(char.IsControl) ? string.Concat(text.Select(c => char.IsControl(c) ? $"\\x{(int)c:x2}" : c.ToString())) : text;

    /// <summary>One word that an option reads as exactly this time.</summary>
    public static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'", CultureInfo.InvariantCulture);

    /// <summary>Such as "1 row" and "2 rows".</summary>
    public static string Rows(long count) => count == 1 ? "1 row" : $"{count} rows";
}
