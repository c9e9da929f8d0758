namespace Redoubt.Kubectl.CommandLine;

/// <summary>Lays out cells in columns, as kubectl does.</summary>
internal static class Table
{
    /// <param name="rows">Rows of equal length; null is an empty cell.</param>
    /// <param name="indent">Text before each line.</param>
    public static string Format(IReadOnlyList<string?[]> rows, string indent = "")
    {
        int[] widths = [.. rows[0].Select((_, column) => rows.Max(row => row[column]?.Length ?? 0) + 2)];
        return string.Join('\n', rows.Select(row => indent + string.Concat(row.Zip(widths, (c, w) => (c ?? "").PadRight(w))).TrimEnd()));
    }
}
