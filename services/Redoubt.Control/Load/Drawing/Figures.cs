using System.Globalization;

namespace Redoubt.Control.Load.Drawing;

/// <summary>How a drawn report writes numbers and times.</summary>
internal static class Figures
{
    /// <summary>Formats a load in average active sessions: with two decimals below 100, and as a whole number from there on.</summary>
    public static string Sessions(double value) =>
        value is > 0 and < 0.005 ? "<0.01" : value.ToString(value < 100 ? "0.00" : "0", CultureInfo.InvariantCulture);

    public static string Calls(QueryCalls calls) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(calls.IsPartial ? "at least " : "")}{Rounded(calls.PerSecond)} calls/s, {Rounded(calls.MeanMs)} ms/call, "
        + $"{Rounded(calls.MeanRows)} rows/call");

    public static string Share(double part, double whole) => (whole > 0 ? 100 * part / whole : 0) switch
    {
        > 0 and < 0.5 => "<1%",
        var percent => string.Create(CultureInfo.InvariantCulture, $"{percent:0}%"),
    };

    /// <summary>Formats a duration in its two largest units, such as <c>1h 5min</c>.</summary>
    public static string Length(double seconds)
    {
        long whole = Math.Max(1, (long)Math.Round(seconds));
        (long Count, string Unit)[] parts = [(whole / 86400, "d"), (whole / 3600 % 24, "h"), (whole / 60 % 60, "min"), (whole % 60, "s")];
        return string.Join(' ', parts.SkipWhile(p => p.Count == 0).Take(2).Where(p => p.Count > 0).Select(p => $"{p.Count}{p.Unit}"));
    }

    /// <summary>In UTC. The end has a date only when that differs from the start's.</summary>
    public static string Range(DateTimeOffset from, DateTimeOffset to, bool withDate)
    {
        const string Clock = "HH:mm:ss", Full = "yyyy-MM-dd " + Clock;
        bool isOneDay = from.UtcDateTime.Date == to.UtcDateTime.Date;
        return $"{Time(from, withDate || !isOneDay ? Full : Clock)} to {Time(to, isOneDay ? Clock : Full)}";
    }

    public static string Time(DateTimeOffset time, string format) => time.UtcDateTime.ToString(format, CultureInfo.InvariantCulture);

    /// <summary>To three significant digits, or to a whole number.</summary>
    private static string Rounded(double value) => Math.Round(value, (int)Math.Clamp(2 - Math.Floor(Math.Log10(value)), 0, 9))
        .ToString("0.#########", CultureInfo.InvariantCulture);
}
