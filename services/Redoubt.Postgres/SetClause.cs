using System.Text.RegularExpressions;

namespace Redoubt.Postgres;

/// <summary>Turns the stored settings of a role, database or function back into SQL.</summary>
internal static partial class SetClause
{
    /// <summary>The parameters whose values are lists of quoted names (GUC_LIST_QUOTE).</summary>
    private static readonly string[] Lists =
        ["search_path", "temp_tablespaces", "session_preload_libraries", "local_preload_libraries", "shared_preload_libraries"];

    /// <summary>The <c>SET</c> clause for an element of <c>setconfig</c>, which is <c>name=value</c>.</summary>
    public static string For(string setting)
    {
        string[] parts = setting.Split('=', 2);
        var values = Lists.Contains(parts[0]) ? Elements(parts[1]) : [parts[1]];
        return $"SET {Quote.Name(parts[0])} TO {string.Join(", ", values.DefaultIfEmpty("").Select(Quote.Literal))}";
    }

    /// <summary>The names in the value of a parameter such as <c>search_path</c>.</summary>
    public static IEnumerable<string> Elements(string list) =>
        ListElement().Matches(list).Select(e => e.Value is ['"', .. var name, '"'] ? name.Replace("\"\"", "\"") : e.Value);

    [GeneratedRegex("""
        "(?:[^"]|"")*"|[^,\s]+
        """)]
    private static partial Regex ListElement();
}
