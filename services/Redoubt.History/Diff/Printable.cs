using System.Globalization;

namespace Redoubt.History.Diff;

/// <summary>Escapes and shortens names and values for a terminal.</summary>
internal static class Printable
{
    private const int Width = 40, Lead = 10;

    /// <summary>The text on one line, without characters that control a terminal or the direction of text.</summary>
    public static string Text(string text) => !text.Any(IsHidden) ? text : string.Concat(text.Select(c => c switch
    {
        _ when !IsHidden(c) => c.ToString(),
        '\n' => "\\n",
        '\t' => "\\t",
        < '\u0100' => $"\\x{(int)c:x2}",
        _ => $"\\u{(int)c:x4}",
    }));

    /// <summary>A value, cut to a cell's width. It has quotes where it could be mistaken, as the text NULL could.</summary>
    /// <param name="value">Null is NULL.</param>
    /// <param name="focus">The position of a character that must be visible.</param>
    public static string Value(string? value, int focus = 0)
    {
        if (value is null)
        {
            return "NULL";
        }

        int Whole(int at) => at > 0 && at < value.Length && char.IsLowSurrogate(value[at]) ? at - 1 : at;
        int start = Whole(focus < Width - 1 ? 0 : focus - Lead), end = Whole(Math.Min(value.Length, start + Width));
        string shown = $"{(start > 0 ? "…" : "")}{Text(value[start..end])}{(end < value.Length ? "…" : "")}";
        bool isAmbiguous = shown is "" or "NULL" or [' ' or '\'', ..] or [.., ' ']
            || shown.Contains("  ", StringComparison.Ordinal) || shown.Contains('→', StringComparison.Ordinal);
        return isAmbiguous ? $"'{shown}'" : shown;
    }

    /// <summary>Formats an update as <c>old → new</c>. Long values are shown from shortly before their first difference.</summary>
    public static string Update(string? before, string? after)
    {
        int focus = before.AsSpan().CommonPrefixLength(after);
        return $"{Value(before, focus)} → {Value(after, focus)}";
    }

    private static bool IsHidden(char c) => char.GetUnicodeCategory(c)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
