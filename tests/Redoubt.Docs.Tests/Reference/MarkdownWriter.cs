using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Docs.Tests.Reference;

/// <summary>Builds the generated part of a reference page, and notes what has no description.</summary>
internal sealed partial class MarkdownWriter
{
    private readonly StringBuilder _text = new();
    private readonly List<string> _undescribed = [];

    /// <summary>Names for which <see cref="Describe"/> got no text.</summary>
    public IReadOnlyList<string> Undescribed => _undescribed;

    public static string Code(string? text) => string.IsNullOrEmpty(text) ? "" : $"`{text}`";

    public static string CodeList(IEnumerable<string> items) => string.Join(", ", items.Select(Code));

    /// <summary>Plain text as one line of Markdown.</summary>
    public string Describe(string name, string? description)
    {
        if (string.IsNullOrWhiteSpace(description))
        {
            _undescribed.Add(name);
        }

        return Markup().Replace((description ?? "").ReplaceLineEndings(" ").Trim(), @"\$0");
    }

    public void Heading(int level, string title) => _text.Append('\n').Append('#', level).Append(' ').Append(title).Append('\n');

    public void Paragraph(string markdown) => _text.Append('\n').Append(markdown).Append('\n');

    public void CodeBlock(IEnumerable<string> lines) => Paragraph($"```\n{string.Join('\n', lines)}\n```");

    /// <summary>Writes nothing without rows, and leaves out a column that is empty in every row.</summary>
    public void Table(string[] header, IEnumerable<string[]> rows)
    {
        var all = rows.ToList();
        int[] columns = [.. Enumerable.Range(0, header.Length).Where(column => all.Any(row => row[column].Length > 0))];
        if (columns.Length > 0)
        {
            string rule = string.Concat(columns.Select(_ => "|---")) + "|";
            Paragraph(string.Join('\n', [Line(header), rule, .. all.Select(Line)]));
        }

        string Line(string[] row) =>
            $"| {string.Join(" | ", columns.Select(column => row[column].Replace("|", @"\|", StringComparison.Ordinal)))} |";
    }

    public override string ToString() => _text.ToString();

    [GeneratedRegex(@"[\\<*`\[]")]
    private static partial Regex Markup();
}
