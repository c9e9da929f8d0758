using System.Globalization;
using System.Text;

namespace Redoubt.Control.Load.Drawing;

/// <summary>The stacked chart of a report with at least one point, and its two axes. A gap interrupts the time axis.</summary>
internal sealed class LoadChart
{
    /// <summary>The width of the vertical axis and its labels, in columns.</summary>
    public const int Margin = 8;

    private const int Rows = 12, RowsPerTick = 3, TickWidth = 8, Day = 86400;
    private const string Eighths = " ▁▂▃▄▅▆▇█", Faint = "2";

    private static readonly double[] RoundNumbers = [1, 1.5, 2, 2.5, 3, 4, 5, 7.5, 10];
    private static readonly int[] TickSeconds = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200, Day];

    private readonly LoadReport _report;
    private readonly Screen _screen;
    private readonly int _columns;

    /// <summary>Active sessions that one row stands for.</summary>
    private readonly double _perRow;

    public LoadChart(LoadReport report, Screen screen)
    {
        _report = report;
        _screen = screen;
        _columns = Math.Max(screen.Points, report.Total.Count);

        // The scale is the smallest round number for each tick at which the peak still fits.
        double least = Math.Max(report.Total.Max() ?? 0, 0.2) * RowsPerTick / Rows;
        double magnitude = Math.Pow(10, Math.Floor(Math.Log10(least)));
        _perRow = RoundNumbers.First(number => number * magnitude >= least * 0.9999) * magnitude / RowsPerTick;
    }

    private double SecondsPerColumn => (double)_report.StepSeconds * _report.Total.Count / _columns;

    public IEnumerable<string> Lines()
    {
        for (int row = Rows - 1; row >= 0; row--)
        {
            var cells = Enumerable.Range(0, _columns).Select(column => Cell(PointAt(column), row)).ToArray();
            if (row == 1)
            {
                NameGaps(cells);
            }

            yield return Line((row + 1) % RowsPerTick == 0 ? Label((row + 1) * _perRow, '┤') : Label(null, '│'), cells);
        }

        var ticks = Ticks();
        (char, string?)[] axis = [.. Enumerable.Range(0, _columns).Select(column => GapAt(column) is { } reason
            ? (Marks.Of(reason).Glyph, reason == LoadGapReason.NotRecorded ? Faint : "1")
            : (ticks.ContainsKey(column) ? '┬' : '─', Faint))];
        yield return Line(Label(0, '└'), axis);

        var times = new StringBuilder();
        foreach (var (column, text) in ticks)
        {
            int start = Math.Min(Margin + column - (text.Length / 2), Margin + _columns - text.Length);
            if (start > times.Length)
            {
                times.Append(' ', start - times.Length).Append(text);
            }
        }

        yield return _screen.Dim(times.ToString());
    }

    private static string Label(double? value, char axis) =>
        $"{value?.ToString("0.###", CultureInfo.InvariantCulture)} {axis}".PadLeft(Margin);

    /// <summary>A cell shows the band at its middle. Colors allow eighths at the top. No load is rounded to nothing.</summary>
    private (char Glyph, string? Style) Cell(int point, int row)
    {
        double total = _report.Total[point] ?? 0;
        double filled = Math.Min(1, (total / _perRow) - row);
        int wholeCell = filled >= 0.5 ? 8 : 0;
        int eighths = _screen.HasColor ? (int)Math.Round(filled * 8) : wholeCell;
        eighths = row == 0 && total > 0 ? Math.Max(1, eighths) : eighths;
        if (eighths <= 0 || _report.Series.Count == 0)
        {
            return (' ', null);
        }

        double height = (row + (filled / 2)) * _perRow;
        int series = 0;
        while (series < _report.Series.Count - 1 && (height -= _report.Series[series].Values[point] ?? 0) > 0)
        {
            series++;
        }

        var (glyph, style) = Marks.Of(_report, series, _screen);
        return (eighths == 8 ? glyph : Eighths[eighths], style);
    }

    /// <summary>Writes the name of each gap into a row above it, if the name fits there and hides no load, such as a replica's.</summary>
    private void NameGaps((char Glyph, string? Style)[] cells)
    {
        foreach (var gap in _report.Gaps)
        {
            string name = Marks.Of(gap.Reason).Name;
            int from = Math.Max(0, (int)Math.Ceiling(ColumnOf(gap.From))), to = Math.Min(_columns, (int)ColumnOf(gap.To));
            int start = (from + to - name.Length) / 2;
            if (to - from >= name.Length + 2 && cells[start..(start + name.Length)].All(cell => cell.Glyph == ' '))
            {
                name.Select(letter => (letter, (string?)Faint)).ToArray().CopyTo(cells, start);
            }
        }
    }

    /// <summary>A failover of a few seconds has a mark too, and is not hidden by a longer gap beside it.</summary>
    private LoadGapReason? GapAt(int column) => _report.Gaps
        .Where(gap => ColumnOf(gap.From) < column + 1 && ColumnOf(gap.To) > column)
        .Where(gap => gap.Reason != LoadGapReason.NotRecorded || _report.Total[PointAt(column)] is null)
        .OrderBy(gap => gap.Reason switch { LoadGapReason.Failover => 0, LoadGapReason.NotRecorded => 2, _ => 1 })
        .Select(gap => (LoadGapReason?)gap.Reason)
        .FirstOrDefault(_report.Total[PointAt(column)] is null ? LoadGapReason.NotRecorded : null);

    /// <summary>The index of the point that a column shows. Steps are round durations, so there may be fewer points than columns.</summary>
    private int PointAt(int column) => (int)((column + 0.5) * _report.Total.Count / _columns);

    private double ColumnOf(DateTimeOffset time) => (time - _report.From).TotalSeconds / SecondsPerColumn;

    /// <summary>The labels of the time axis by column. They are at round times, far enough apart not to overlap.</summary>
    private SortedDictionary<int, string> Ticks()
    {
        double least = (TickWidth + 2) * SecondsPerColumn;
        long every = least <= Day ? TickSeconds.First(seconds => seconds >= least) : (long)Math.Ceiling(least / Day) * Day;
        var ticks = new SortedDictionary<int, string>();
        for (long second = (_report.From.ToUnixTimeSeconds() + every - 1) / every * every; ; second += every)
        {
            var time = DateTimeOffset.FromUnixTimeSeconds(second);
            if ((int)ColumnOf(time) >= _columns)
            {
                return ticks;
            }

            string format = second % Day == 0 ? "MMM d" : "HH:mm";
            ticks[(int)ColumnOf(time)] = Figures.Time(time, every < 60 ? "HH:mm:ss" : format);
        }
    }

    private string Line(string label, (char Glyph, string? Style)[] cells)
    {
        var line = new StringBuilder(_screen.Dim(label));
        int start = 0;
        while (start < cells.Length)
        {
            string? style = cells[start].Style;
            char[] run = [.. cells.Skip(start).TakeWhile(cell => cell.Style == style).Select(cell => cell.Glyph)];
            line.Append(_screen.Styled(style, new string(run)));
            start += run.Length;
        }

        return line.ToString().TrimEnd(' ');
    }
}
