using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Postgres;

/// <summary>Parses parameter values as PostgreSQL does (<c>parse_bool</c>, <c>parse_int</c>). Validation is left to PostgreSQL.</summary>
public static partial class ParameterValue
{
    /// <summary>Whether the value is one of PostgreSQL's spellings of true: 1, on, or a prefix of true or yes.</summary>
    public static bool IsOn(string? value) =>
        value is { Length: > 0 }
        && (value == "1" || value.Equals("on", StringComparison.OrdinalIgnoreCase)
            || "true".StartsWith(value, StringComparison.OrdinalIgnoreCase) || "yes".StartsWith(value, StringComparison.OrdinalIgnoreCase));

    /// <summary>The number without its unit; null if the value is not a number.</summary>
    public static double? Number(string? value) => Quantity().Match(value ?? "") switch
    {
        { Success: false } => null,
        var match when match.Groups["hex"].Success => Convert.ToInt64(match.Groups["hex"].Value, 16),
        var match when match.Groups["octal"].Success => Convert.ToInt64(match.Groups["octal"].Value, 8),
        var match => double.Parse(match.Groups["decimal"].Value, CultureInfo.InvariantCulture),
    };

    /// <summary>A size in MiB; null if the value is not a size.</summary>
    /// <param name="value">Such as <c>2 GB</c>.</param>
    /// <param name="unitKib">The unit of a number that is written without one, in KiB: 8 for <c>shared_buffers</c>.</param>
    public static double? Mib(string? value, int unitKib = 1024) => Number(value) * Unit(value) switch
    {
        "" => unitKib / 1024.0,
        "B" => 1.0 / (1024 * 1024),
        "kB" => 1.0 / 1024,
        "MB" => 1,
        "GB" => 1024,
        "TB" => 1024 * 1024,
        _ => (double?)null,
    };

    /// <summary>A duration in milliseconds; null if the value is not a duration. A number without a unit counts as milliseconds.</summary>
    public static double? Ms(string? value) => Number(value) * Unit(value) switch
    {
        "us" => 0.001,
        "" or "ms" => 1,
        "s" => 1000,
        "min" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => (double?)null,
    };

    /// <summary>The names in a list of libraries, without folders and suffixes.</summary>
    public static IReadOnlyList<string> Libraries(string? value) =>
    [
        .. from library in (value ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
           select Path.GetFileNameWithoutExtension(library.Trim('"')),
    ];

    private static string Unit(string? value) => Quantity().Match(value ?? "").Groups["unit"].Value;

    [GeneratedRegex("""
        ^\s*(\+?0[xX](?<hex>[0-9a-fA-F]{1,15})|\+?(?<octal>0[0-7]{1,20})|(?<decimal>[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?))
        \s*(?<unit>[A-Za-z]*)\s*\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Quantity();
}
