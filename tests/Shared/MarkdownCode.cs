namespace Redoubt.Shared;

/// <summary>The shell commands of a Markdown page, for tests that run them as they are written.</summary>
internal static class MarkdownCode
{
    /// <summary>The lines of the page's <c>sh</c> blocks, in order. The test fails if there are none.</summary>
    /// <param name="file">The page.</param>
    /// <param name="heading">Only those between this heading and the next; null: all.</param>
    public static IReadOnlyList<string> ShellLines(string file, string? heading = null) => Lines(file, "sh", heading);

    /// <summary>The lines of the page's <c>text</c> blocks, which show what its commands print.</summary>
    public static IReadOnlyList<string> OutputLines(string file) => Lines(file, "text", null);

    private static List<string> Lines(string file, string wanted, string? heading)
    {
        var lines = new List<string>();
        string? section = null, language = null;
        foreach (string line in File.ReadLines(file))
        {
            if (line.StartsWith("```", StringComparison.Ordinal))
            {
                language = language is null ? line[3..] : null;
            }
            else if (language is null && line.StartsWith('#'))
            {
                section = line.TrimStart('#', ' ');
            }
            else if (language == wanted && (heading is null || heading == section))
            {
                lines.Add(line);
            }
        }

        Assert.True(lines.Count > 0, $"{file} has no {wanted} block{(heading is null ? "" : $" under the heading \"{heading}\"")}.");
        return lines;
    }
}
