using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Redoubt.Manifests;

/// <summary>
/// The type of a scalar without quotes, as kubectl finds it. That is YAML 1.1, not YamlDotNet's 1.2: <c>no</c> is false and
/// <c>010</c> is 8. Like the JSON that kubectl sends, it does not tell <c>1.0</c> from <c>1</c>.
/// </summary>
internal static partial class YamlScalar
{
    private const int LongestNumber = 400;

    /// <returns>Null, a bool, a long, a double (also one that is not finite) or the text.</returns>
    public static object? Resolve(string text) => text switch
    {
        "" or "~" or "null" or "Null" or "NULL" => null,
        "y" or "Y" or "yes" or "Yes" or "YES" or "true" or "True" or "TRUE" or "on" or "On" or "ON" => true,
        "n" or "N" or "no" or "No" or "NO" or "false" or "False" or "FALSE" or "off" or "Off" or "OFF" => false,
        ".nan" or ".NaN" or ".NAN" => double.NaN,
        ".inf" or ".Inf" or ".INF" or "+.inf" or "+.Inf" or "+.INF" or "-.inf" or "-.Inf" or "-.INF" => double.PositiveInfinity,
        [(>= '0' and <= '9') or '+' or '-', ..] => Number(text.Replace("_", "", StringComparison.Ordinal)) ?? text,
        ['.', ..] => Number(text) ?? text,
        _ => text,
    };

    /// <summary>A number as Go's JSON encoder writes it, which is the text that the operator gets.</summary>
    public static string Format(double number)
    {
        string shortest = number.ToString("R", CultureInfo.InvariantCulture);
        if (shortest.Split('E') is not [var mantissa, var power])
        {
            return shortest;
        }

        int exponent = int.Parse(power, CultureInfo.InvariantCulture);
        string sign = number < 0 ? "-" : "", digits = mantissa.TrimStart('-').Replace(".", "", StringComparison.Ordinal);
        return exponent switch
        {
            < -6 or >= 21 => string.Create(CultureInfo.InvariantCulture, $"{mantissa}e{exponent:+0;-0}"),
            < 0 => $"{sign}0.{new string('0', -exponent - 1)}{digits}",
            _ when digits.Length <= exponent + 1 => sign + digits.PadRight(exponent + 1, '0'),
            _ => sign + digits.Insert(exponent + 1, "."),
        };
    }

    private static object? Number(string text)
    {
        if (text.Length > LongestNumber)
        {
            return null;
        }

        if (IntegerPattern().Match(text) is { Success: true } integer)
        {
            var (digits, radix) = integer.Groups switch
            {
                var groups when groups["hex"].Success => (groups["hex"].Value, 16),
                var groups when groups["binary"].Success => (groups["binary"].Value, 2),
                var groups when groups["octal"].Success => (groups["octal"].Value, 8),
                var groups => (groups["decimal"].Value, 10),
            };
            var value = digits.Aggregate(BigInteger.Zero, (sum, digit) => (sum * radix) + Convert.ToInt32(digit.ToString(), 16))
                * (text[0] == '-' ? -1 : 1);
            if (value >= long.MinValue && value <= long.MaxValue)
            {
                return (long)value;
            }
        }

        double number = FloatPattern().IsMatch(text) ? double.Parse(text, CultureInfo.InvariantCulture) : double.NaN;
        if (!double.IsFinite(number))
        {
            return null;
        }

        // A whole number such as 1.0 or 1e3 becomes an integer, as it does on the way through kubectl's JSON.
        return long.TryParse(Format(number), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long whole)
            ? whole : (object)number;
    }

    [GeneratedRegex(@"^[-+]?(0[xX](?<hex>[0-9a-fA-F]+)|0[bB](?<binary>[01]+)|0[oO]?(?<octal>[0-7]+)|(?<decimal>0|[1-9][0-9]*))\z")]
    private static partial Regex IntegerPattern();

    [GeneratedRegex(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?\z")]
    private static partial Regex FloatPattern();
}
