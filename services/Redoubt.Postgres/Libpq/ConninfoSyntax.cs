using System.Text.RegularExpressions;

namespace Redoubt.Postgres.Libpq;

/// <summary>Reads both forms of a libpq connection string (interfaces/libpq/fe-connect.c).</summary>
internal static partial class ConninfoSyntax
{
    public const string Form = "write it as postgresql://user:password@host:5432/database, and percent-encode special characters";

    /// <summary>Returns the parameters that a connection string names. An empty value is kept, because it overrides a default.</summary>
    public static Dictionary<string, string> Read(string text)
    {
        Dictionary<string, string> values = [];
        var pairs = text.Trim().Split("://", 2) is ["postgres" or "postgresql", var rest] ? OfUri(rest) : OfKeywords(text.Trim());
        foreach (var pair in pairs)
        {
            var (name, value) = pair switch
            {
                ("ssl", "true") or ("requiressl", "1") => ("sslmode", "require"),
                ("requiressl", _) => ("sslmode", "prefer"),
                _ => pair,
            };
            values[name] = value;
        }

        return values;
    }

    /// <param name="what">Quotes no value, which might be a part of the password.</param>
    public static FormatException Wrong(string what) => new($"The server's connection string {what}.");

    public static string Unescape(string text) => Escape().Replace(text, "$1");

    private static IEnumerable<(string, string)> OfKeywords(string text) => Keywords().Match(text) is { Success: true } match
        ? match.Groups["name"].Captures.Zip(match.Groups["value"].Captures, (name, value) => (name.Value, Unescape(value.Value)))
        : throw Wrong($"does not begin with postgresql://, and is no list of keyword=value; {Form}");

    private static List<(string, string)> OfUri(string rest)
    {
        int end = rest.IndexOfAny(['@', '/']);
        bool hasAccount = end >= 0 && rest[end] == '@' && !UserParameter().IsMatch(rest.AsSpan(0, end));
        string[] account = hasAccount ? rest[..end].Split(':', 2) : [];
        string[] query = rest[(hasAccount ? end + 1 : 0)..].Split('?', 2), path = query[0].Split('/', 2);
        if (path[0].Contains('@') || (!hasAccount && (query[0].Contains('@') || (rest.Contains('@') && !UserParameter().IsMatch(rest)))))
        {
            throw Wrong($"has a special character in its user or password; {Form}");
        }

        string address = path[0];
        int lastColon = address.LastIndexOf(':');
        int colon = lastColon > address.LastIndexOfAny([']', ',']) ? lastColon : address.Length;
        List<(string Name, string Value)> pairs =
        [
            .. account.Select((part, i) => (i == 0 ? "user" : "password", part)), ("host", address[..colon].Trim('[', ']')),
            ("port", address[Math.Min(colon + 1, address.Length)..]), ("dbname", path.ElementAtOrDefault(1) ?? ""),
        ];
        pairs.RemoveAll(pair => pair.Value.Length == 0);
        foreach (string pair in query.ElementAtOrDefault(1)?.Split('&', StringSplitOptions.RemoveEmptyEntries) ?? [])
        {
            pairs.Add(pair.Split('=', 2) is [var name, var value] ? (name, value) : throw Wrong($"has a parameter without =; {Form}"));
        }

        return pairs.ConvertAll(pair => (Uri.UnescapeDataString(pair.Name), Uri.UnescapeDataString(pair.Value)));
    }

    [GeneratedRegex(@"^(?>(?<name>\w+)\s*=(?>\s*)(?:'(?<value>(?:\\.|[^'\\])*)'|(?!')(?<value>(?:\\.|[^\s\\])*))\s*)+\z")]
    private static partial Regex Keywords();

    [GeneratedRegex("[?&]user=")]
    private static partial Regex UserParameter();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
