using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Postgres;

/// <summary>
/// Parameters in the syntax of postgresql.conf (src/backend/utils/misc/guc-file.l). Values are plain text everywhere else: they are
/// quoted and unquoted only here.
/// </summary>
public static partial class ParametersFile
{
    /// <summary>A line <c>name = 'value'</c> for each parameter, in the order of their names.</summary>
    /// <exception cref="ArgumentException">A name is not that of a parameter, or a value has a NUL.</exception>
    public static string Write(IEnumerable<KeyValuePair<string, string>> parameters) =>
        string.Concat(parameters.OrderBy(p => p.Key, StringComparer.Ordinal).Select(p => Line(p.Key, p.Value)));

    /// <summary>One line, with its line break.</summary>
    /// <exception cref="ArgumentException">The name is not that of a parameter, or the value has a NUL.</exception>
    public static string Line(string name, string value)
    {
        if (!Name().IsMatch(name) || value.Contains('\0', StringComparison.Ordinal))
        {
            throw new ArgumentException($"The parameter '{name}' cannot be written to postgresql.conf.", nameof(name));
        }

        var escaped = new StringBuilder(value).Replace(@"\", @"\\").Replace("'", "''").Replace("\n", @"\n").Replace("\r", @"\r");
        return $"{name} = '{escaped}'\n";
    }

    /// <summary>The inverse of <see cref="Write"/>, for files written by hand too. Names are put in lower case; later lines win.</summary>
    /// <returns>The parameters in the order of their names, and an entry for each line that has a syntax error.</returns>
    public static (IReadOnlyDictionary<string, string> Parameters, IReadOnlyList<RejectedParameter> Malformed) Read(string text)
    {
        var parameters = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var malformed = new List<RejectedParameter>();
        foreach (var (index, line) in text.Split('\n').Select(l => l.Trim(' ', '\t', '\r')).Index())
        {
            if (line.Length == 0 || line[0] == '#')
            {
                continue;
            }

            var match = Setting().Match(line);
            var value = match.Groups["quoted"] is { Success: true } quoted ? Unescape(quoted.Value) : match.Groups["bare"].Value;
            if (match.Success && !value.Contains('\0', StringComparison.Ordinal))
            {
                parameters[match.Groups["name"].Value.ToLowerInvariant()] = value;
            }
            else
            {
                var name = string.Concat(line.TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.')).ToLowerInvariant();
                var reason = $"syntax error in line {index + 1} of the parameters file, '{line}'; write name = 'value'";
                malformed.Add(new RejectedParameter(name, "", reason));
            }
        }

        return (parameters, malformed);
    }

    /// <summary><c>DeescapeQuotedString</c>. It works on bytes, because an octal escape is one byte of a character.</summary>
    private static string Unescape(string quoted)
    {
        var bytes = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(quoted));
        var plain = Escape().Replace(bytes, escape => escape.Value[1] switch
        {
            'b' => "\b",
            'f' => "\f",
            'n' => "\n",
            'r' => "\r",
            't' => "\t",
            >= '0' and <= '7' => ((char)(byte)Convert.ToInt32(escape.Value[1..], 8)).ToString(),
            var other => other.ToString(),
        });
        return Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(plain));
    }

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_.]*\z")]
    private static partial Regex Name();

    [GeneratedRegex("""
        ^(?<name>(?>[A-Za-z_][A-Za-z0-9_.]*))[ \t]*=?[ \t]*('(?<quoted>(?>[^'\\]+|\\.|'')*)'|(?<bare>[^ \t'#=]+))[ \t]*(#.*)?\z
        """)]
    private static partial Regex Setting();

    [GeneratedRegex(@"''|\\[0-7]{1,3}|\\.")]
    private static partial Regex Escape();
}
