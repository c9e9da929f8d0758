using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>A value of a result. Each conversion throws a <see cref="FormatException"/> if the value is not of its kind.</summary>
/// <param name="Text">As PostgreSQL prints it; null for NULL.</param>
/// <param name="Type">The OID of its type.</param>
internal readonly partial record struct Cell(string? Text, uint Type)
{
    // catalog/pg_type.dat
    public const uint BooleanType = 16;
    private const uint Date = 1082;
    private const uint Timestamp = 1114;
    private const uint TimestampTz = 1184;

    private bool IsTime => Type is Date or Timestamp or TimestampTz && Text is not ("infinity" or "-infinity");

    public string ToLabel() => this switch
    {
        { Text: null } => "",
        { Type: BooleanType } => Text == "t" ? "true" : "false",
        { IsTime: true } => ToNumber().ToString(CultureInfo.InvariantCulture),
        _ => Text,
    };

    /// <summary>NULL is NaN, a Boolean 0 or 1, and a time its Unix seconds.</summary>
    public double ToNumber() => this switch
    {
        { Text: null } => double.NaN,
        { Type: BooleanType } => Text == "t" ? 1 : 0,
        { IsTime: true } => DateTimeOffset.Parse(Text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).ToUnixTimeSeconds(),
        _ => double.Parse(Text, NumberStyles.Float, CultureInfo.InvariantCulture),
    };

    /// <summary>The elements of an array of one dimension.</summary>
    public double[] ToNumbers() => Text is ['{', .. var elements, '}']
        ? [.. elements.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(element => new Cell(element, Type: 0).ToNumber())]
        : throw new FormatException();

    /// <summary>Reads a duration such as <c>1h30m</c> or <c>200ms</c>. NULL and -1, which turns a setting off, give null.</summary>
    public double? ToMilliseconds()
    {
        if (Text is null or "-1" or "0")
        {
            return Text == "0" ? 0 : null;
        }

        var parts = Duration().Match(Text) is { Success: true } match ? match.Groups : throw new FormatException();
        double sum = parts["number"].Captures.Zip(parts["unit"].Captures)
            .Sum(part => double.Parse(part.First.Value, CultureInfo.InvariantCulture) * MillisecondsOf(part.Second.Value));
        return Math.Truncate(Text[0] == '-' ? -sum : sum);
    }

    private static double MillisecondsOf(string unit) => unit switch
    {
        "ns" => 1e-6,
        "us" or "µs" => 1e-3,
        "ms" => 1,
        "s" => TimeSpan.MillisecondsPerSecond,
        "m" or "min" => TimeSpan.MillisecondsPerMinute,
        "h" => TimeSpan.MillisecondsPerHour,
        _ => TimeSpan.MillisecondsPerDay,
    };

    [GeneratedRegex(@"\A[-+]?((?<number>[0-9]+(\.[0-9]*)?|\.[0-9]+)(?<unit>ns|us|µs|ms|min|s|m|h|d))+\z")]
    private static partial Regex Duration();
}
