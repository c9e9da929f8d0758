using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.CommandLine;

/// <summary>Lays out a page of help for a terminal of 80 columns.</summary>
internal sealed partial class HelpPage
{
    private const int Width = 80;

    /// <summary>The most characters in the column of labels. A longer label gets a line of its own.</summary>
    private const int WidestLabel = 24;

    private readonly StringBuilder _text = new();

    /// <summary>An option's names, the short one first, and the placeholder of its value: <c>-f, --file FILE</c>.</summary>
    public static string Label(Option option, string? value) =>
        $"{string.Join(", ", option.Aliases.Prepend(option.Name).OrderBy(name => name.Length > 2))} {value}".TrimEnd();

    /// <summary>Adds a paragraph, unless the text is empty. The text's own line breaks are kept.</summary>
    public HelpPage Paragraph(string text)
    {
        if (text.Length > 0)
        {
            _text.Append(_text.Length > 0 ? "\n" : "");
            Array.ForEach(text.Split('\n'), line => Wrap("", line.Split(' '), 0));
        }

        return this;
    }

    /// <summary>Adds rows in two columns, grouped under their headings. The headings appear in the order of their first rows.</summary>
    public HelpPage Sections(IReadOnlyList<(string Heading, string Label, string Text)> rows)
    {
        int width = rows.Select(row => row.Label.Length).Where(length => length <= WidestLabel).DefaultIfEmpty().Max();
        foreach (var section in rows.GroupBy(row => row.Heading))
        {
            Paragraph($"{section.Key}:");
            foreach (var (_, label, text) in section)
            {
                bool fits = label.Length <= width;
                _text.Append(fits ? "" : $"  {label}\n");
                Wrap($"  {(fits ? label : "").PadRight(width)}  ", text.Split(' '), width + 4);
            }
        }

        return this;
    }

    /// <summary>A long example is continued with a backslash, so that it can be pasted.</summary>
    public HelpPage Examples(IEnumerable<string> examples)
    {
        _text.Append('\n');
        foreach (string example in examples)
        {
            Wrap("Example: ", [.. UnbrokenPart().Matches(example).Select(part => part.Value)], 11, " \\");
        }

        return this;
    }

    public override string ToString() => _text.ToString();

    /// <summary>Matches what must stay on one line: a shell word with its quoted parts, or an option together with its value.</summary>
    [GeneratedRegex(@"(-[-\w]+ (?!-))?('[^']*'|\S)+")]
    private static partial Regex UnbrokenPart();

    private void Wrap(string start, string[] words, int indent, string continuation = "")
    {
        string line = start + words[0];
        foreach (string word in words.Skip(1))
        {
            if (line.Length + 1 + word.Length + continuation.Length > Width)
            {
                _text.Append(line).Append(continuation).Append('\n');
                line = new string(' ', indent) + word;
            }
            else
            {
                line += $" {word}";
            }
        }

        _text.Append(line).Append('\n');
    }
}
