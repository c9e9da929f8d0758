using System.Text;
using System.Text.RegularExpressions;
using Redoubt.Control.Values;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>The shell patterns of <c>target_databases</c>, as Go's <c>path.Match</c> reads them.</summary>
internal static partial class DatabasePattern
{
    private const int MaxLength = 200;

    public static bool IsPattern(string target) => target.AsSpan().ContainsAny("*?[]");

    /// <exception cref="QueryException">It is malformed.</exception>
    public static Regex Parse(string pattern)
    {
        var regex = new StringBuilder();
        foreach (Match token in Token().Matches(pattern.Length <= MaxLength ? pattern : throw Malformed(pattern)))
        {
            regex.Append(token.Value switch
            {
                "*" => ".*",
                "?" => ".",
                "[" or "\\" => throw Malformed(pattern),
                ['[', .. var set, ']'] => $"[{set.Replace("[", @"\[", StringComparison.Ordinal)}]",
                ['\\', var escaped] => Regex.Escape(escaped.ToString()),
                var literal => Regex.Escape(literal),
            });
        }

        try
        {
            return new Regex($@"\A{regex}\z", RegexOptions.NonBacktracking | RegexOptions.Singleline);
        }
        catch (ArgumentException)
        {
            throw Malformed(pattern);
        }
    }

    private static QueryException Malformed(string pattern) =>
        new($"{UserText.Quote(pattern)} is not a pattern; write for example \"shop_*\" or \"shop_[0-9]\"");

    [GeneratedRegex(@"\[[^\]\\]+\]|\\?.", RegexOptions.Singleline)]
    private static partial Regex Token();
}
