using System.Globalization;
using System.Text;
using Redoubt.Control.Values;

namespace Redoubt.Control.Load.Drawing;

/// <summary>The width and color support of the output, and how text is fitted and styled for it.</summary>
/// <param name="Width">Columns of the terminal; null: the output is a pipe or a file, and no text is cut.</param>
/// <param name="HasColor">Whether ANSI colors are written.</param>
public sealed record Screen(int? Width, bool HasColor)
{
    private const int Narrowest = 40, WidestChart = 160, ChartInPipe = 100;

    /// <summary>How many points fit into the chart, for <see cref="LoadQuery.Points"/>.</summary>
    public int Points => Math.Clamp(Width ?? ChartInPipe, Narrowest, WidestChart) - LoadChart.Margin - 1;

    /// <param name="columns">What the terminal reports, which is 0 if it does not know; null without a terminal.</param>
    internal static Screen Of(int? columns, Func<string, string?> variable)
    {
        if (columns is null)
        {
            return new(null, HasColor: false);
        }

        bool hasColor = string.IsNullOrEmpty(variable("NO_COLOR")) && variable("TERM") is not (null or "" or "dumb");
        return new(columns > 0 ? columns : 80, hasColor);
    }

    /// <summary>A user's text on one line, without anything that a terminal would obey, cut where the line ends.</summary>
    internal string Fit(string text, int column)
    {
        var line = new StringBuilder();
        int columnsLeft = Width is { } width ? Math.Max(Narrowest, width) - column - 1 : int.MaxValue;
        foreach (var rune in string.Join(' ', text.Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)).EnumerateRunes())
        {
            string shown = Rune.GetUnicodeCategory(rune)
                is UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
                ? string.Create(CultureInfo.InvariantCulture, $"\\u{rune.Value:x4}")
                : UserText.Escape(rune.ToString());

            // From U+2E80 (the CJK radicals) on, nearly every character is two columns wide.
            columnsLeft -= rune.Value >= 0x2E80 ? Math.Max(2, shown.Length) : shown.Length;
            if (columnsLeft < 0)
            {
                return line.Append('…').ToString();
            }

            line.Append(shown);
        }

        return line.ToString();
    }

    internal string Bold(string text) => Styled("1", text);

    internal string Dim(string text) => Styled("2", text);

    /// <param name="style">The parameters of an ANSI SGR escape sequence, such as "1" for bold; null: no style.</param>
    internal string Styled(string? style, string text) => HasColor && style is not null && text != "" ? $"\e[{style}m{text}\e[0m" : text;
}
