using System.Text;
using System.Text.RegularExpressions;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Upgrades;

/// <summary>Extracts what the user must see from a run of pg_upgrade: warnings, errors, reports, scripts, and a failed log's end.</summary>
internal sealed partial class PgUpgradeOutput
{
    private const int MostBytes = 16 << 10, MostOfFile = 4 << 10, LogLines = 20, LongestFailure = 400;

    /// <param name="output">pg_upgrade's standard output and error.</param>
    /// <param name="root">The scratch folder, in which it has run with <c>--retain</c>.</param>
    /// <param name="databases">The databases' names by OID. pg_upgrade names its logs after the OIDs.</param>
    public PgUpgradeOutput(string output, string root, IReadOnlyDictionary<uint, string> databases)
    {
        string logs = Path.Combine(root, "new", "pg_upgrade_output.d");
        string[] reports = Directory.Exists(logs) ? Directory.GetFiles(logs, "*.txt", SearchOption.AllDirectories) : [];
        var files = reports.Order(StringComparer.Ordinal).Concat(Directory.GetFiles(root, "*.sql"))
            .Select(file => (Name: Path.GetFileName(file), Text: File.ReadAllText(file))).ToList();
        Extensions = [.. files.SelectMany(file => ExtensionUpdate().Matches(file.Text)).Select(match => match.Groups[1].Value).Distinct()];

        // When a step fails, pg_upgrade names the log to consult. The end of each such log is shown.
        string[] ends = [.. ConsultedLog().Matches(output).Select(match => match.Groups[1].Value).Distinct().Where(File.Exists)
            .Select(log => EndOf(File.ReadAllLines(log)))];
        string notable = Routine().Replace(Folders().Replace(output, ""), "").Trim();
        string[] parts = [notable, .. ends, .. files.Select(file => $"{file.Name}:\n{Cut(file.Text.Trim(), MostOfFile)}")];
        string text = string.Join("\n\n", parts.Where(part => part.Length > 0));
        Text = text.Length == 0 ? null : Cut(text, MostBytes);

        // The failure is one sentence. Its cause is the last error in a consulted log, or else the first sentence that pg_upgrade printed
        // after its last step. A failed check also names a report, whose first three lines are added.
        string last = Routine().Replace(output[(LastStep().Matches(output) is [.., var step] ? step.Index + step.Length : 0)..], "");
        string? logged = ends.Select(end => LoggedError().Matches(end).LastOrDefault()?.Groups[1].Value)
            .FirstOrDefault(error => error is not null);
        string? first = files.Where(file => last.Contains(file.Name, StringComparison.Ordinal)).Select(file => file.Text).FirstOrDefault();
        string cause = logged ?? Spaces().Replace(last, " ").Trim().Split(". ")[0]
            .Replace(" Failure, exiting", "", StringComparison.Ordinal);
        var named = first?.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Take(3);
        string objects = named is null ? "" : $" ({string.Join(", ", named)})";
        string? place = databases.Where(database => output.Contains($"pg_upgrade_dump_{database.Key}.log", StringComparison.Ordinal))
            .Select(database => $" in database {UserText.Quote(database.Value)}").FirstOrDefault();
        Failure = $"pg_upgrade has failed{place}: {Cut(cause.TrimEnd('.') + objects, LongestFailure)}.";
    }

    /// <summary>The notable output, at most 16 KiB; null if all of it was routine.</summary>
    public string? Text { get; }

    /// <summary>The cause in one sentence. It is meaningful only if the run has failed.</summary>
    public string Failure { get; }

    /// <summary>The quoted names of the extensions that pg_upgrade's update script would update.</summary>
    public IReadOnlyList<string> Extensions { get; }

    /// <summary>
    /// The last lines of a log. They begin no later than the line before the last error, which names its object, because a long statement
    /// can follow the error.
    /// </summary>
    private static string EndOf(string[] log)
    {
        int error = Array.FindLastIndex(log, LoggedError().IsMatch), last = log.Length - LogLines;
        return string.Join('\n', log.Skip(error < 0 ? last : Math.Min(error - 1, last)).Take(LogLines));
    }

    /// <summary>Shortens a text to at most so many UTF-8 bytes, without leaving half a character.</summary>
    private static string Cut(string text, int bytes)
    {
        byte[] encoded = Encoding.UTF8.GetBytes(text);
        return encoded.Length <= bytes ? text : Encoding.UTF8.GetString(encoded, 0, bytes - 6).TrimEnd('\uFFFD') + "…";
    }

    /// <summary>Steps that went well, headings, and advice that is about data directories.</summary>
    [GeneratedRegex(
        """
        ^Upgrade\ Complete\n(?s:.*)
        | ^.*\ ok\n+
        | ^.+\n-{4,}\n+
        | ^If\ pg_upgrade\ fails\ after\ this\ point.*\n.*\n+
        | ^If\ you\ want\ to\ start\ the\ old\ cluster(?:.*\n){4}\n*
        """,
        RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Routine();

    /// <summary>Matches the line that ends a step, whether it has succeeded or failed.</summary>
    [GeneratedRegex(@"^.*(?: ok| fatal|checks failed: ?)\n", RegexOptions.Multiline)]
    private static partial Regex LastStep();

    /// <summary>
    /// Matches the paths of the log folders. They are removed from the text, because the folders are deleted before the user sees it.
    /// </summary>
    [GeneratedRegex(@"/[^\s""]*/pg_upgrade_output\.d/[^/\s]+/(?:log/)?")]
    private static partial Regex Folders();

    [GeneratedRegex("^Consult the last few lines of \"([^\"]+)\"", RegexOptions.Multiline)]
    private static partial Regex ConsultedLog();

    /// <summary>Captures the message after an error label. On a line with several labels, it takes the last ERROR or FATAL.</summary>
    [GeneratedRegex(@"(?:ERROR|FATAL|error): +(?!.*(?:ERROR|FATAL): )(.+)")]
    private static partial Regex LoggedError();

    [GeneratedRegex("^ALTER EXTENSION (.+) UPDATE;$", RegexOptions.Multiline)]
    private static partial Regex ExtensionUpdate();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
