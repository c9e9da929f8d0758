using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Values;

/// <summary>
/// Parses one absolute time. The zone, the time of day and the weekday are recognized wherever they stand, and are removed from the text
/// one by one; each <c>Take</c> method does one such step. What remains must be a date.
/// </summary>
internal sealed partial class Timestamp(string text, DateTimeOffset now)
{
    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;
    private const int LargestOffsetHours = 15;

    private static readonly DateTimeFormatInfo English = DateTimeFormatInfo.InvariantInfo;

    /// <summary>The part of the text that no step has taken yet.</summary>
    private string _rest = Compact().Replace(text.Trim(), Extended);

    /// <exception cref="FormatException">The text is not a time, or is ambiguous.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The calendar has no such day.</exception>
    public DateTimeOffset Read()
    {
        if (PosixZone().Match(_rest) is { Success: true } posix)
        {
            throw Refuse($"is ambiguous: PostgreSQL and ISO 8601 read the sign in {posix.Value} differently; "
                + "write the offset alone, such as +01 for an hour east of Greenwich");
        }

        var zone = TakeZoneName();
        var time = TakeTimeOfDay();
        var offset = TakeOffset();
        if (zone is not null && offset is not null)
        {
            throw Refuse("has two time zones; write one");
        }

        var weekday = Take(Weekday());

        // "Today" is the current date in the zone that the text names. A time of day without a date falls on that day.
        var today = zone is null ? (now + (offset ?? TimeSpan.Zero)).Date : TimeZoneInfo.ConvertTime(now, zone).Date;
        string[] fields = _rest.Split([' ', '\t', ',', '-', '/', '.'], StringSplitOptions.RemoveEmptyEntries);
        var date = fields.Length == 0 && time is not null && weekday is null ? today : DateOf(fields, today);
        if (weekday is not null && !date.DayOfWeek.ToString().StartsWith(weekday.Value[..3], StringComparison.OrdinalIgnoreCase))
        {
            throw Refuse($"names the wrong weekday: {Iso(date)} is a {date.DayOfWeek}; correct the date or leave the weekday out");
        }

        var local = date + (time ?? TimeSpan.Zero);
        return new DateTimeOffset(local, TimeSpan.Zero) - (zone is null ? offset ?? TimeSpan.Zero : OffsetIn(zone, local));
    }

    /// <summary>Rewrites a match of ISO 8601's basic format with separators: <c>20260301T1230</c> gives <c>2026-03-01 12:30</c>.</summary>
    private static string Extended(Match compact)
    {
        var g = compact.Groups;
        string date = g["date"].Success ? g["date"].Value : $"{g["y"]}-{g["mo"]}-{g["d"]}";
        string seconds = g["s"].Success ? $":{g["s"]}" : "";
        return g["h"].Success ? $"{date} {g["h"]}:{g["m"]}{seconds}" : date;
    }

    private static int Number(Group digits) => digits.Success ? Number(digits.Value) : 0;

    private static int Number(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);

    private static string Iso(DateTime date) => date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    /// <returns>1 to 12; 0 when the word is no month.</returns>
    private static int MonthOf(string word) => word.Equals("sept", StringComparison.OrdinalIgnoreCase) ? 9
        : 1 + Array.FindIndex(English.MonthNames[..12], name => name.Equals(word, StringComparison.OrdinalIgnoreCase)
            || name[..3].Equals(word, StringComparison.OrdinalIgnoreCase));

    /// <summary>Removes the first match of the pattern from the remaining text, and returns it; null if there is none.</summary>
    private Match? Take(Regex pattern)
    {
        var match = pattern.Match(_rest);
        if (!match.Success)
        {
            return null;
        }

        _rest = $"{_rest[..match.Index]} {_rest[(match.Index + match.Length)..]}";
        return match;
    }

    private TimeZoneInfo? TakeZoneName() => Take(ZoneName()) is not { } name ? null
        : Zones.Find(name.Value) ?? throw Refuse("names an unknown time zone; write one such as Europe/Berlin, or an offset such as +01");

    private TimeSpan? TakeTimeOfDay()
    {
        if (Take(TimeOfDay()) is not { Groups: var g })
        {
            return null;
        }

        int hour = Number(g["h"]), minute = Number(g["m"]), second = Number(g["s"]);

        // On the 12-hour clock, 12 am is hour 0 and 12 pm is hour 12. "13 pm" is accepted, and "13 am" is not.
        if (g["half"].Success)
        {
            bool afternoon = g["half"].Value is "p" or "P";
            hour = (hour, afternoon) switch
            {
                ( <= 12, _) => (hour % 12) + (afternoon ? 12 : 0),
                (_, true) => hour,
                _ => throw PointInTime.NoTime(text),
            };
        }

        // As in PostgreSQL, the time is rounded to microseconds, second 60 starts the next minute, and 24:00:00 starts the next day.
        decimal fraction = decimal.Parse($"0.{g["fraction"]}0", CultureInfo.InvariantCulture);
        var time = new TimeSpan(hour, minute, second) + TimeSpan.FromMicroseconds((long)decimal.Round(fraction * 1_000_000));
        return minute < 60 && second <= 60 && time <= TimeSpan.FromDays(1) ? time : throw PointInTime.NoTime(text);
    }

    /// <summary>
    /// Takes a numeric offset such as <c>+01</c> and zone abbreviations such as <c>CET</c>. If there are several, they must agree.
    /// </summary>
    private TimeSpan? TakeOffset()
    {
        TimeSpan? offset = null;
        if (Take(Offset()) is { Groups: var g })
        {
            int hours = Number(g["h"]), minutes = Number(g["m"]), seconds = Number(g["s"]);
            offset = hours <= LargestOffsetHours && minutes < 60 && seconds < 60
                ? new TimeSpan(hours, minutes, seconds) * (g["sign"].Value == "-" ? -1 : 1)
                : throw PointInTime.NoTime(text);
        }

        // The words are visited from the last to the first, so that removing one does not move those that are still to come.
        foreach (var word in Word().Matches(_rest).Reverse())
        {
            if (Zones.MeaningsOf(word.Value) is { } meanings)
            {
                throw Refuse($"is ambiguous: {word.Value} names several time zones; write {meanings}");
            }

            if (Zones.OffsetOf(word.Value) is { } named)
            {
                offset = (offset ?? named) == named ? named : throw Refuse("has two time zones; write one");
                _rest = _rest.Remove(word.Index, word.Length);
            }
        }

        return offset;
    }

    /// <summary>The zone's UTC offset at a local time. A time that a change of the clocks has skipped or repeated is refused.</summary>
    private TimeSpan OffsetIn(TimeZoneInfo zone, DateTime local)
    {
        var (near, valid) = Zones.OffsetsAt(zone, local);
        string clock = local.ToString("yyyy-MM-dd HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture);
        string choices = string.Join(" or ", near.Select(offset => $"'{clock}{Zones.Format(offset)}'"));
        return valid switch
        {
            [var only] => only,
            [] => throw Refuse($"does not exist: the clocks skipped it; write {choices}"),
            _ => throw Refuse($"is ambiguous: the clocks showed it twice; write {choices}"),
        };
    }

    /// <summary>The date that the remaining words and numbers mean.</summary>
    private DateTime DateOf(string[] fields, DateTime today)
    {
        int month = fields.Select(MonthOf).FirstOrDefault(number => number > 0);
        string[] numbers = [.. fields.Where(field => field.Length <= 4 && field.All(char.IsAsciiDigit))];

        // Some field is neither a number nor the month's name, so the text must be a word such as "yesterday".
        if (fields.Length != numbers.Length + (month > 0 ? 1 : 0))
        {
            return string.Join(' ', fields).ToLowerInvariant() switch
            {
                "today" => today,
                "yesterday" => today.AddDays(-1),
                "tomorrow" => today.AddDays(1),
                _ when numbers.Length >= 2 && Word().Matches(_rest).LastOrDefault(w => MonthOf(w.Value) == 0) is { Length: > 1 } word =>
                    throw Refuse($"has an unknown month or time zone, {word.Value}; write a time such as '2026-03-01 12:30:00+01'"),
                _ => throw PointInTime.NoTime(text),
            };
        }

        // month is 0 if no month is named. The number of digits tells the year (four) from the day and the month (one or two).
        return (month, numbers) switch
        {
            (0, [{ Length: 4 } y, { Length: <= 2 } m, { Length: <= 2 } d]) => new DateTime(Number(y), Number(m), Number(d)),
            (0, [{ Length: <= 2 } a, { Length: <= 2 } b, { Length: 4 } y]) => YearLast(Number(a), Number(b), Number(y)),
            (0, [{ Length: 4 } y, { Length: 2 } m]) when _rest.Trim() == $"{y}-{m}" => new DateTime(Number(y), Number(m), 1),
            (0, [{ Length: <= 2 }, { Length: <= 2 }]) =>
                throw Refuse("is ambiguous; write a time of day with a colon, such as 12:30, and a date year first, such as 2026-12-30"),
            ( > 0, [{ Length: 4 } y, { Length: <= 2 } d]) => new DateTime(Number(y), month, Number(d)),
            ( > 0, [{ Length: <= 2 } d, { Length: 4 } y]) => new DateTime(Number(y), month, Number(d)),
            ( > 0, [{ Length: 4 } y]) => new DateTime(Number(y), month, 1),
            ( > 0, [{ Length: <= 2 } d]) => new DateTime(today.Year, month, Number(d)),
            (0, [{ Length: <= 2 }, { Length: <= 2 }, { Length: <= 2 }]) or ( > 0, [{ Length: <= 2 }, { Length: <= 2 }]) =>
                throw Refuse("is ambiguous: its year has two digits; write all four, and first, such as 2026-03-01"),
            _ => throw PointInTime.NoTime(text),
        };
    }

    /// <summary>
    /// A date such as <c>03/25/2026</c>. It is read month first, as with PostgreSQL's default <c>DateStyle</c>, and is accepted only if
    /// reading it day first cannot give another day.
    /// </summary>
    private DateTime YearLast(int first, int second, int year) => first switch
    {
        _ when first == second || second > 12 => new DateTime(year, first, second),
        > 12 => throw Refuse($"has the day first; write the date as {Iso(new DateTime(year, second, first))}"),
        _ => throw Refuse($"is ambiguous; write the date as {Iso(new DateTime(year, second, first))} (in {English.GetMonthName(second)}) "
            + $"or {Iso(new DateTime(year, first, second))} (in {English.GetMonthName(first)})"),
    };

    private FormatException Refuse(string why) => new($"{UserText.Quote(text)} {why}.");

    // Matches a start in ISO 8601's basic format: 20260301, 20260301T1230, 20260301T123000 or 2026-03-01T1230.
    [GeneratedRegex(
        @"^(?:(?<y>[0-9]{4})(?<mo>[0-9]{2})(?<d>[0-9]{2})(?:[T ](?<h>[0-9]{2})(?<m>[0-9]{2})(?<s>[0-9]{2})?)?"
        + @"|(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})[T ](?<h>[0-9]{2})(?<m>[0-9]{2})(?<s>[0-9]{2})?)(?![0-9])", AnyCase)]
    private static partial Regex Compact();

    // Matches a POSIX-style zone such as UTC+1 or GMT-03:30.
    [GeneratedRegex(@"(?<![a-z/])(?:UTC?|GMT)[+-][0-9][0-9:]*", AnyCase)]
    private static partial Regex PosixZone();

    // Matches a name of the tz database, such as Europe/Berlin.
    [GeneratedRegex(@"(?<=\s)[a-z]{2,}(?:/[a-z][a-z0-9_+-]*)+(?=\s|\z)", AnyCase)]
    private static partial Regex ZoneName();

    // Matches 12:30, 12:30:45.25, 12:30 pm or 3pm. It stands at the start, after a space, a comma or "at", or after a date and a T or an
    // underscore. The group "half" is the a or p of am and pm.
    [GeneratedRegex(
        @"(?:^|(?<=[\s,])(?:at\s+)?|(?<=[0-9])[T_])(?<h>[0-9]{1,2})"
        + @"(?::(?<m>[0-9]{1,2})(?::(?<s>[0-9]{1,2})(?:[.,](?<fraction>[0-9]{1,20}))?)?(?:\s*(?<half>[ap])m\b)?|\s*(?<half>[ap])m\b)"
        + @"(?![0-9:.])", AnyCase)]
    private static partial Regex TimeOfDay();

    // Matches +01, +0130 or -03:30. A minus must follow a space, so that the hyphens of a date do not match.
    [GeneratedRegex(@"(?:(?<=\s)(?<sign>-)|(?<sign>\+))(?<h>[0-9]{1,2})(?::?(?<m>[0-9]{2})(?::(?<s>[0-9]{2}))?)?(?=\s|\z)")]
    private static partial Regex Offset();

    [GeneratedRegex(@"\b(?:(?:mon|fri|sun)(?:day)?|tue(?:s|sday)?|wed(?:nesday)?|thu(?:rs?|rsday)?|sat(?:urday)?)\b", AnyCase)]
    private static partial Regex Weekday();

    [GeneratedRegex("[a-zA-Z]+")]
    private static partial Regex Word();
}
