using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Cli.Commands;

/// <summary>A time of the past on the command line, as PostgreSQL or ISO 8601 writes it; without a zone it is UTC.</summary>
internal static partial class PastTime
{
    /// <summary>Reads one.</summary>
    /// <param name="option">Whose value it is, such as <c>--to-time</c>.</param>
    /// <param name="text">The value.</param>
    /// <param name="now">No later one is taken.</param>
    /// <exception cref="CliException">It is no time, or has not come.</exception>
    public static DateTimeOffset Parse(string option, string text, DateTimeOffset now)
    {
        // PostgreSQL writes a zone of whole hours without minutes.
        string whole = ShortZone().IsMatch(text) ? text + ":00" : text;
        if (!DateTimeOffset.TryParse(whole, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment))
        {
            throw new CliException($"{option} '{text}' is no time; write one such as '2026-03-01 12:30:00+01'.", CliException.WrongUsage);
        }

        return moment <= now ? moment : throw new CliException(
            $"{option} '{text}' is {moment.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, which has not come: it is {now.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC; write your zone behind it, such as +01.",
            CliException.WrongUsage);
    }

    [GeneratedRegex(@":\d\d(\.\d+)?[+-]\d\d$")]
    private static partial Regex ShortZone();
}
