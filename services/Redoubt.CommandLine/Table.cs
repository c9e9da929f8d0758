namespace Redoubt.CommandLine;

/// <summary>Lays out cells in columns, as kubectl does. Nothing is wrapped, so that a search finds a name or a reason.</summary>
internal static class Table
{
    /// <summary>Each row has a cell for each heading, and further cells are dropped; null is an empty cell.</summary>
    public static string Format(string[] headings, IEnumerable<string?[]> rows)
    {
        string?[][] all = [[.. headings.Select(heading => heading.ToUpperInvariant())], .. rows];
        int[] widths = [.. headings.Select((_, column) => all.Max(row => row[column]?.Length ?? 0) + 2)];
        var lines = all.Select(row => string.Concat(row.Zip(widths, (cell, width) => (cell ?? "").PadRight(width))).TrimEnd());
        return string.Join('\n', lines);
    }
}
