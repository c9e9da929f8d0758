using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Values;

/// <summary>A non-negative interval in PostgreSQL's syntax (<c>DecodeInterval</c> in datetime.c) or in that of ISO 8601.</summary>
/// <param name="Months">Calendar months; a year is twelve.</param>
/// <param name="Time">The part that is not months; a day is 24 hours.</param>
internal readonly partial record struct Interval(int Months, TimeSpan Time)
{
    public static readonly TimeSpan Longest = TimeSpan.FromDays(365_000);

    private const int MostMonths = 12_000;
    private const int LongestText = 200;
    private const string Number = "([0-9]{1,15}(?:\\.[0-9]{1,9})?|\\.[0-9]{1,9})";

    /// <returns>Null when the text is not an interval, has a fraction of a month, or means more than a thousand years.</returns>
    public static Interval? Read(string text)
    {
        if (text.Length > LongestText || Terms().Match(WithUnits(text.Trim())) is not { Success: true } match)
        {
            return null;
        }

        decimal months = 0, microseconds = 0;
        foreach (var (amount, unit) in match.Groups["amount"].Captures.Zip(match.Groups["unit"].Captures))
        {
            if (SizeOf(unit.Value) is not { } size)
            {
                return null;
            }

            decimal count = decimal.Parse(amount.Value, CultureInfo.InvariantCulture);
            months += count * size.Months;
            microseconds += count * size.Microseconds;
        }

        return decimal.IsInteger(months) && months <= MostMonths && microseconds <= Longest.Ticks / TimeSpan.TicksPerMicrosecond
            ? new Interval((int)months, TimeSpan.FromMicroseconds((long)decimal.Round(microseconds)))
            : null;
    }

    private static string WithUnits(string text)
    {
        if (Iso().Match(text) is { Success: true } iso)
        {
            string[] units = ["y", "mon", "w", "d", "h", "min", "s"];
            return string.Concat(units.Select((unit, i) => iso.Groups[i + 1].Success ? iso.Groups[i + 1].Value + unit : ""));
        }

        return Clock().Replace(text, "$1h $2min $3s");
    }

    private static (int Months, long Microseconds)? SizeOf(string unit) => unit.ToLowerInvariant() switch
    {
        "us" or "usec" or "usecs" or "microsecond" or "microseconds" => (0, 1),
        "ms" or "msec" or "msecs" or "millisecond" or "milliseconds" => (0, TimeSpan.MicrosecondsPerMillisecond),
        "s" or "sec" or "secs" or "second" or "seconds" => (0, TimeSpan.MicrosecondsPerSecond),

        // A capital M is refused as ambiguous: PostgreSQL reads it as minutes, and systemd as months.
        "m" when unit == "M" => null,
        "m" or "min" or "mins" or "minute" or "minutes" => (0, TimeSpan.MicrosecondsPerMinute),
        "h" or "hr" or "hrs" or "hour" or "hours" => (0, TimeSpan.MicrosecondsPerHour),
        "d" or "day" or "days" => (0, TimeSpan.MicrosecondsPerDay),
        "w" or "week" or "weeks" => (0, 7 * TimeSpan.MicrosecondsPerDay),
        "mon" or "mons" or "month" or "months" => (1, 0),
        "y" or "yr" or "yrs" or "year" or "years" => (12, 0),
        _ => null,
    };

    [GeneratedRegex($@"^(?:(?<amount>{Number})\s*(?<unit>(?>[a-zA-Z]+))(?:,?\s*(?:and\s+)?(?=[0-9.]))?)+\z")]
    private static partial Regex Terms();

    [GeneratedRegex($@"^P(?:{Number}Y)?(?:{Number}M)?(?:{Number}W)?(?:{Number}D)?(?:T(?:{Number}H)?(?:{Number}M)?(?:{Number}S)?)?\z")]
    private static partial Regex Iso();

    [GeneratedRegex(@"(?<=^|\s)([0-9]+):([0-5][0-9]):([0-5][0-9](?:\.[0-9]+)?)\z")]
    private static partial Regex Clock();
}
