using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Values;

/// <summary>
/// Parses a point in time as a user writes it: an unambiguous <c>timestamptz</c> in PostgreSQL's syntax, a relative time such as <c>10
/// minutes ago</c>, or a Unix time such as <c>@1772364600</c>. A time without a zone is UTC, whatever the machine's zone is. An ambiguous
/// text is refused, because a restore to the wrong time would succeed without any error.
/// </summary>
public static partial class PointInTime
{
    private const int LongestText = 200;

    /// <summary>Parses a point in time. The caller must check whether it lies in the past.</summary>
    /// <param name="now">What <c>now</c>, <c>ago</c>, <c>yesterday</c> and a time without a date refer to.</param>
    /// <returns>In UTC, in whole microseconds.</returns>
    /// <exception cref="FormatException">The text is no time or is ambiguous; the message quotes it and says what to write.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now)
    {
        now = new DateTimeOffset(now.UtcTicks - (now.UtcTicks % TimeSpan.TicksPerMicrosecond), TimeSpan.Zero);
        if (text.Length > LongestText)
        {
            throw NoTime(text);
        }

        try
        {
            return text.Trim() switch
            {
                var trimmed when Relative().Match(trimmed) is { Success: true } match => Before(now, match.Groups["interval"], text),
                var trimmed when UnixTime().Match(trimmed) is { Success: true } match => AfterUnixEpoch(match.Groups[1].Value),
                _ => new Timestamp(text, now).Read(),
            };
        }
        catch (ArgumentOutOfRangeException)
        {
            throw new FormatException($"{UserText.Quote(text)} is not a valid date; write a time such as '2026-03-01 12:30:00+01'.");
        }
    }

    /// <summary>In UTC as PostgreSQL prints it, such as <c>2026-03-01 11:30:00.25+00</c>; <see cref="Parse"/> reads it back.</summary>
    public static string Format(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.FFFFFF'+00'", CultureInfo.InvariantCulture);

    internal static FormatException NoTime(string text) =>
        new($"{UserText.Quote(text)} is not a valid time; write one such as '2026-03-01 12:30:00+01' or '10 minutes ago'.");

    private static DateTimeOffset Before(DateTimeOffset now, Group written, string text)
    {
        if (!written.Success)
        {
            return now;
        }

        var interval = Interval.Read(Article().Replace(written.Value, "1 ")) ?? throw NoTime(text);
        return now.AddMonths(-interval.Months) - interval.Time;
    }

    private static DateTimeOffset AfterUnixEpoch(string seconds) => DateTimeOffset.UnixEpoch
        + TimeSpan.FromMicroseconds((long)decimal.Round(decimal.Parse(seconds, CultureInfo.InvariantCulture) * 1_000_000));

    [GeneratedRegex(
        @"^(?:now(?:\(\))?(?:\s*-\s*(?:interval\s*)?'?(?<interval>[^']+)'?)?|(?<interval>.+?)\s+ago|-(?<interval>.+))\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Relative();

    [GeneratedRegex(@"^(?:an?|one)\s+", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Article();

    [GeneratedRegex(@"^@([0-9]{1,11}(?:\.[0-9]{1,9})?)\z")]
    private static partial Regex UnixTime();
}
