using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Redoubt.Control.Load.Drawing;

/// <summary>What <c>load</c> prints, on both command lines: the chart, its legend, the gaps, the top queries and the blockers.</summary>
public sealed class LoadPage
{
    private const int MostQueries = 10, MostBlockers = 5, MostGaps = 6, MostWaits = 3, MostAlsoBlocked = 2;

    /// <summary>The column at which the text of an entry begins, in all lists.</summary>
    private const int TextColumn = 18;

    private static readonly string Indent = new(' ', TextColumn);

    private readonly LoadReport _report;
    private readonly Screen _screen;

    private LoadPage(LoadReport report, Screen screen)
    {
        _report = report;
        _screen = screen;
    }

    /// <summary>Asks for as many points as fit the screen, and returns the command's output.</summary>
    internal static async Task<string> RenderAsync(
        LoadArguments arguments, LoadQuery query, string cluster, Screen screen, Func<LoadQuery, Task<LoadReport>> read)
    {
        var report = await read(arguments.IsJson ? query : query with { Points = screen.Points });
        string subject = (arguments.Instance is { } instance ? $"{instance} in " : "")
            + (arguments.Branch is { } branch ? $"branch {branch}" : cluster);
        return arguments.IsJson ? Json(report) : Draw(report, subject, screen);
    }

    /// <param name="subject">The words after "Load of" in the heading, such as the cluster's name.</param>
    public static string Draw(LoadReport report, string subject, Screen screen)
    {
        var page = new LoadPage(report, screen);
        IEnumerable<string>[] sections =
        [
            page.Heading(subject),
            report.Total.Any(total => total is not null) ? new LoadChart(report, screen).Lines() : [],
            page.Legend(), page.Gaps(), page.Queries(), page.Blockers(), page.Notes(),
        ];
        return string.Join("\n\n", sections.Select(lines => string.Join('\n', lines)).Where(text => text.Length > 0)) + "\n";
    }

    private static string Json(LoadReport report)
    {
        using var text = new MemoryStream();
        using (var writer = new Utf8JsonWriter(text, new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            JsonSerializer.Serialize(writer, report, LoadJson.Default.LoadReport);
        }

        return Encoding.UTF8.GetString(text.ToArray()) + "\n";
    }

    private static string Named(string name) => name.Trim().Length == 0 ? "(none)" : name;

    private IEnumerable<string> Heading(string subject)
    {
        string range = Figures.Range(_report.From, _report.To, withDate: true);
        yield return $"{_screen.Bold(_screen.Fit($"Load of {subject}", 0))}, {range} UTC";
        yield return _report.Total.Max() switch
        {
            null => "Nothing was sampled in this time.",
            0 => "No session was active when it was sampled.",
            { } peak => $"Active sessions: {Figures.Sessions(_report.Average)} on average, "
                + $"{Figures.Sessions(peak)} in the busiest {Figures.Length(_report.StepSeconds)}.",
        };
    }

    private IEnumerable<string> Legend() => Section($"By {_report.By.ToString().ToLowerInvariant()}", _report.Series.Select((series, i) =>
    {
        var (glyph, style) = Marks.Of(_report, i, _screen);
        return $"  {_screen.Styled(style, $"{glyph}{glyph}")}{Amount(series.Average)}{_screen.Fit(Named(series.Name), TextColumn)}";
    }));

    private IEnumerable<string> Gaps() => Section("Without samples", _report.Gaps.TakeLast(MostGaps).Select(gap =>
        Gap(Marks.Of(gap.Reason).Glyph, Marks.Of(gap.Reason).Name, gap.From, gap.To)).Concat(Unsent()), _report.Gaps.Count - MostGaps);

    /// <summary>Agents send every few seconds, so the chart's end may lack samples without being a gap.</summary>
    private IEnumerable<string> Unsent()
    {
        var since = _report.From.AddSeconds((double)_report.StepSeconds * (_report.Total.ToList().FindLastIndex(t => t is not null) + 1));
        if (since < _report.To && _report.Gaps.All(gap => gap.To < _report.To))
        {
            yield return Gap(Marks.Of(LoadGapReason.NotRecorded).Glyph, "not sent yet", since, _report.To);
        }
    }

    private IEnumerable<string> Queries() => Section("Top queries", _report.Queries.Take(MostQueries).SelectMany(query =>
    {
        var waits = query.Waits.OrderByDescending(wait => wait.Value).Take(MostWaits)
            .Select(wait => $"{wait.Key} {Figures.Share(wait.Value, query.Average)}");
        string place = query.Database.Length == 0 ? "" : $"in {query.Database}: ";
        return (string[])
        [
            $"    {Amount(query.Average)}{_screen.Fit(Named(query.Text), TextColumn)}",
            Indent + _screen.Dim(_screen.Fit(place + string.Join(", ", waits), TextColumn)),
            .. query.Calls is { } calls ? (string[])[Indent + _screen.Dim(_screen.Fit(Figures.Calls(calls), TextColumn))] : [],
        ];
    }), _report.Queries.Count - MostQueries);

    private IEnumerable<string> Blockers() => Section("Blockers, by the time that others waited", _report.Blockers.Take(MostBlockers)
        .SelectMany(blocker =>
        {
            string?[] who =
            [
                blocker.Pid == 0 ? null : $"pid {blocker.Pid}", blocker.State, blocker.User.Length == 0 ? null : $"user {blocker.User}",
                blocker.Application.Length == 0 ? null : $"application {blocker.Application}",
            ];
            string session = string.Join(", ", who.Where(part => !string.IsNullOrEmpty(part)));
            return (string[])
            [
                $"{Figures.Length(blocker.WaitedSeconds),TextColumn - 2}  {_screen.Fit(session, TextColumn)}",
                Detail("ran", blocker.Query), Detail("blocked", blocker.BlockedQuery),
                .. (blocker.AlsoBlocked ?? []).Take(MostAlsoBlocked).Select(query => Detail("and", query)),
                Detail("from", Range(blocker.From, blocker.To)),
            ];
        }), _report.Blockers.Count - MostBlockers);

    private IEnumerable<string> Notes()
    {
        var uncut = _screen with { Width = null };
        string[] sum = _report.Instances.Count > 1
            ? [$"These instances have samples: {string.Join(", ", _report.Instances)}."] : [];
        string[] hint = _report is { Queries.Count: > 0, Metrics.CallsHint: { } text } ? [text] : [];
        return sum.Concat(hint).Concat(_report.Warnings).Select(sentence => uncut.Fit(sentence, 0));
    }

    private IEnumerable<string> Section(string title, IEnumerable<string> lines, int more = 0) => lines.ToList() is [_, ..] all
        ? [_screen.Bold(title), .. all, .. more > 0 ? (string[])[_screen.Dim($"{Indent}and {more} more, which -o json lists")] : []]
        : [];

    private string Gap(char glyph, string name, DateTimeOffset from, DateTimeOffset to) =>
        $"  {glyph}{glyph}{Figures.Length((to - from).TotalSeconds),12}  {name}, {Range(from, to)}";

    private string Amount(double sessions) => $"{Figures.Sessions(sessions),7}{Figures.Share(sessions, _report.Average),5}  ";

    private string Detail(string label, string text) => $"{Indent}{_screen.Dim($"{label,-8}")}{_screen.Fit(Named(text), TextColumn + 8)}";

    private string Range(DateTimeOffset from, DateTimeOffset to) =>
        Figures.Range(from, to, withDate: _report.From.UtcDateTime.Date != _report.To.UtcDateTime.Date);
}
