using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Values;

/// <summary>
/// Reads one absolute time. The time of day, the zone and the weekday are taken out of the text wherever they stand;
/// what remains must be a date.
/// </summary>
internal sealed partial class Timestamp(string text, DateTimeOffset now)
{
    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;
    private const int LargestOffsetHours = 15;

    private static readonly DateTimeFormatInfo English = DateTimeFormatInfo.InvariantInfo;

    private string _rest = Compact().Replace(text.Trim(), Extended);

    /// <exception cref="FormatException">It is no time, or is ambiguous.</exception>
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

        // As in PostgreSQL: rounded to microseconds, and both a leap second and 24:00:00 are the start of what follows.
        decimal fraction = decimal.Parse($"0.{g["fraction"]}0", CultureInfo.InvariantCulture);
        var time = new TimeSpan(hour, minute, second) + TimeSpan.FromMicroseconds((long)decimal.Round(fraction * 1_000_000));
        return minute < 60 && second <= 60 && time <= TimeSpan.FromDays(1) ? time : throw PointInTime.NoTime(text);
    }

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

    private DateTime DateOf(string[] fields, DateTime today)
    {
        int month = fields.Select(MonthOf).FirstOrDefault(number => number > 0);
        string[] numbers = [.. fields.Where(field => field.Length <= 4 && field.All(char.IsAsciiDigit))];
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

    /// <summary>Month first, as PostgreSQL's default <c>DateStyle</c> has it, and only where day first cannot mean another day.</summary>
    private DateTime YearLast(int first, int second, int year) => first switch
    {
        _ when first == second || second > 12 => new DateTime(year, first, second),
        > 12 => throw Refuse($"has the day first; write the date as {Iso(new DateTime(year, second, first))}"),
        _ => throw Refuse($"is ambiguous; write the date as {Iso(new DateTime(year, second, first))} (in {English.GetMonthName(second)}) "
            + $"or {Iso(new DateTime(year, first, second))} (in {English.GetMonthName(first)})"),
    };

    private FormatException Refuse(string why) => new($"{UserText.Quote(text)} {why}.");

    [GeneratedRegex(
        @"^(?:(?<y>[0-9]{4})(?<mo>[0-9]{2})(?<d>[0-9]{2})(?:[T ](?<h>[0-9]{2})(?<m>[0-9]{2})(?<s>[0-9]{2})?)?"
        + @"|(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})[T ](?<h>[0-9]{2})(?<m>[0-9]{2})(?<s>[0-9]{2})?)(?![0-9])", AnyCase)]
    private static partial Regex Compact();

    [GeneratedRegex(@"(?<![a-z/])(?:UTC?|GMT)[+-][0-9][0-9:]*", AnyCase)]
    private static partial Regex PosixZone();

    [GeneratedRegex(@"(?<=\s)[a-z]{2,}(?:/[a-z][a-z0-9_+-]*)+(?=\s|\z)", AnyCase)]
    private static partial Regex ZoneName();

    [GeneratedRegex(
        @"(?:^|(?<=[\s,])(?:at\s+)?|(?<=[0-9])[T_])(?<h>[0-9]{1,2})"
        + @"(?::(?<m>[0-9]{1,2})(?::(?<s>[0-9]{1,2})(?:[.,](?<fraction>[0-9]{1,20}))?)?(?:\s*(?<half>[ap])m\b)?|\s*(?<half>[ap])m\b)"
        + @"(?![0-9:.])", AnyCase)]
    private static partial Regex TimeOfDay();

    [GeneratedRegex(@"(?:(?<=\s)(?<sign>-)|(?<sign>\+))(?<h>[0-9]{1,2})(?::?(?<m>[0-9]{2})(?::(?<s>[0-9]{2}))?)?(?=\s|\z)")]
    private static partial Regex Offset();

    [GeneratedRegex(@"\b(?:(?:mon|fri|sun)(?:day)?|tue(?:s|sday)?|wed(?:nesday)?|thu(?:rs?|rsday)?|sat(?:urday)?)\b", AnyCase)]
    private static partial Regex Weekday();

    [GeneratedRegex("[a-zA-Z]+")]
    private static partial Regex Word();
}
