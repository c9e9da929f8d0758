using System.Globalization;

namespace Redoubt.Control.Values;

/// <summary>
/// A length of time as people write it: <c>35d</c>, <c>1h30m</c>, <c>1.5 hours</c>, <c>2 days 03:00:00</c>, <c>PT12H</c>.
/// The units are those of PostgreSQL's intervals, without months and years, which have no fixed length.
/// </summary>
/// <param name="Length">Never negative; whole microseconds.</param>
/// <param name="Warning">If the text had no unit, a sentence that the caller must show to the user. Otherwise null.</param>
public readonly record struct Duration(TimeSpan Length, string? Warning = null)
{
    private static readonly (long Ticks, string Name)[] Units =
    [
        (TimeSpan.TicksPerDay, "d"), (TimeSpan.TicksPerHour, "h"), (TimeSpan.TicksPerMinute, "min"), (TimeSpan.TicksPerSecond, "s"),
        (TimeSpan.TicksPerMillisecond, "ms"), (TimeSpan.TicksPerMicrosecond, "us"),
    ];

    /// <param name="bareUnit">What a number without a unit counts, for options that have always taken one. Null: only 0 needs none.</param>
    /// <exception cref="FormatException">It is no duration; the message quotes the text and says what to write.</exception>
    public static Duration Parse(string text, TimeSpan? bareUnit = null)
    {
        if (uint.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out uint number))
        {
            return number == 0 ? new Duration(TimeSpan.Zero) : OfBareNumber(number, bareUnit);
        }

        var interval = Interval.Read(text)
            ?? throw new FormatException($"{UserText.Quote(text)} is not a duration; write one such as 35d, 12h or '1h 30min'.");
        return interval.Months == 0
            ? new Duration(interval.Time)
            : throw new FormatException($"{UserText.Quote(text)} has no fixed length; write days, such as 30d or 365d.");
    }

    /// <summary>The length in the largest unit that gives a whole number, such as <c>35d</c> or <c>90min</c>.</summary>
    public static string Format(TimeSpan length)
    {
        var (ticks, name) = Units.FirstOrDefault(unit => length.Ticks % unit.Ticks == 0, Units[^1]);
        return length == TimeSpan.Zero ? "0" : string.Create(CultureInfo.InvariantCulture, $"{length.Ticks / ticks}{name}");
    }

    public override string ToString() => Format(Length);

    private static Duration OfBareNumber(uint number, TimeSpan? bareUnit)
    {
        if (bareUnit is not { } unit)
        {
            throw new FormatException($"'{number}' has no unit; write {number}s, {number}min, {number}h or {number}d.");
        }

        if (number > Interval.Longest / unit)
        {
            throw new FormatException($"'{number}' is too long; write a duration such as 35d or 12h.");
        }

        var (ticks, name) = Units.First(known => unit.Ticks % known.Ticks == 0);
        string meaning = $"{number * (unit.Ticks / ticks)}{name}";
        string other = name == "d" ? $"{number}h for hours" : $"{number}d for days";
        return new Duration(
            TimeSpan.FromTicks(number * unit.Ticks), $"'{number}' has no unit and is read as {meaning}; write {meaning}, or {other}.");
    }
}
