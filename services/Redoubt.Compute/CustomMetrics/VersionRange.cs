using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Control.Values;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>A range of semantic versions, such as <c>&gt;=14.0.0 &lt;18.0.0 || 19.x</c>.</summary>
internal sealed partial class VersionRange
{
    // A version is one number, with three digits each for its second and third part.
    private static readonly long[] Units = [1_000_000, 1_000, 1];

    private readonly List<List<Func<long, bool>>> _alternatives;

    /// <exception cref="QueryException">It is no range.</exception>
    public VersionRange(string text)
    {
        _alternatives = [.. text.Split("||").Select(part => Comparisons(Hyphen().Replace(part, ">=$1 <=$2")))];
        if (_alternatives.Exists(all => all is []))
        {
            throw new QueryException($"{UserText.Quote(text)} is not a range of versions; write for example \">=17.0.0 <19.0.0\"");
        }
    }

    /// <param name="serverVersionNum">PostgreSQL's <c>server_version_num</c>. As in CloudNativePG, 17.4 counts as 17.0.4.</param>
    public bool Contains(int serverVersionNum)
    {
        long version = (serverVersionNum / 10_000 * Units[0]) + (serverVersionNum % 10_000);
        return _alternatives.Exists(all => all.TrueForAll(holds => holds(version)));
    }

    /// <returns>None if anything else is in the text.</returns>
    private static List<Func<long, bool>> Comparisons(string text) =>
        Comparison().Replace(text, "").AsSpan().Trim(" ,").IsEmpty ? [.. Comparison().Matches(text).Select(TestOf)] : [];

    private static Func<long, bool> TestOf(Match comparison)
    {
        // A version with a wildcard or without its last parts stands for all from "first" up to, and without, "end".
        long[] parts =
        [
            .. comparison.Groups["part"].Captures.Select(part => part.Value).TakeWhile(part => char.IsAsciiDigit(part[0]))
                .Select(part => long.Parse(part, CultureInfo.InvariantCulture)),
        ];
        long first = parts.Select((part, i) => part * Units[i]).Sum();
        long end = EndOf(parts.Length);
        return comparison.Groups["operator"].Value switch
        {
            ">" => version => version >= end,
            ">=" or "=>" => version => version >= first,
            "<" => version => version < first,
            "<=" or "=<" => version => version < end,
            "!=" => version => version < first || version >= end,
            "~" or "~>" => version => version >= first && version < EndOf(Math.Min(parts.Length, 2)),
            "^" => version => version >= first && version < EndOf(Math.Min(parts.Length, 1)),
            _ => version => version >= first && version < end,
        };

        long EndOf(int count) => count == 0 ? long.MaxValue : first - (first % Units[count - 1]) + Units[count - 1];
    }

    [GeneratedRegex(@"(?<operator>[<>!]=|=[<>]|~>|[<>=~^])? ?v?(?<part>[0-9]{1,3}|[xX*])(\.(?<part>[0-9]{1,3}|[xX*])){0,2}(?=[ ,]|\z)")]
    private static partial Regex Comparison();

    [GeneratedRegex(@"([0-9xX*.]{1,11}) - ([0-9xX*.]{1,11})")]
    private static partial Regex Hyphen();
}
