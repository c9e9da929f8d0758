using System.Buffers;
using System.Text;
using Redoubt.Control.Values;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Startup;

/// <summary>The two ways for a client to select a route: the parameter <c>redoubt.branch</c>, and the server name of TLS.</summary>
internal static class BranchOption
{
    public const string Name = "redoubt.branch";

    /// <summary>The switches of <c>process_postgres_switches</c> (tcop/postgres.c) that take an argument.</summary>
    private static readonly SearchValues<char> WithArgument = SearchValues.Create("BCcDdfhkNprStvW-");

    /// <summary>The name of the route that a client selects; empty for the cluster.</summary>
    /// <exception cref="RefusedException">The server name and the parameter disagree.</exception>
    public static string SelectRoute(string serverName, IReadOnlyList<string> domains, string? branch)
    {
        string host = serverName.TrimEnd('.').ToLowerInvariant();
        string? domain = domains.Where(d => ('.' + host).EndsWith('.' + d, StringComparison.OrdinalIgnoreCase)).MaxBy(d => d.Length);
        string? named = domain is null || host.Length <= domain.Length + 1 ? null : host[..^(domain.Length + 1)];
        return named is null || branch is null || named == branch
            ? named ?? branch ?? ""
            : throw new RefusedException(
                SqlStates.InvalidParameterValue,
                $"the server name selects branch {UserText.Quote(named)} and {Name} selects {UserText.Quote(branch)}; use one of them");
    }

    /// <summary>Removes every setting of the parameter from the startup parameter <c>options</c>.</summary>
    /// <param name="options">Command-line switches for the backend.</param>
    /// <param name="branches">Gets the values.</param>
    /// <returns>The other switches, with their escapes as they were.</returns>
    public static string Remove(string options, List<string> branches)
    {
        var words = Split(options);
        List<string> kept = [];
        int found = branches.Count, next = 0;
        while (next < words.Count && words[next].Text != "--")
        {
            int first = next;
            string word = words[next++].Text;

            // As getopt reads it: switches without an argument may precede one that has it, in this word or as the next.
            int letter = word.StartsWith('-') ? word.AsSpan(1).IndexOfAny(WithArgument) + 1 : 0;
            string? argument = letter == 0 ? null : letter + 1 < word.Length ? word[(letter + 1)..]
                : next < words.Count ? words[next++].Text : null;
            if (argument?.Split('=', 2) is [var name, .. var value] && word[letter] is 'c' or '-'
                && name.Equals(Name, StringComparison.OrdinalIgnoreCase))
            {
                branches.Add(value is [var branch] ? branch : "");
                if (letter > 1)
                {
                    kept.Add(string.Concat(word[..letter].Select(c => IsSpace(c) || c == '\\' ? $"\\{c}" : $"{c}")));
                }
            }
            else
            {
                kept.AddRange(words[first..next].Select(w => w.Raw));
            }
        }

        return branches.Count == found ? options : string.Join(' ', kept.Concat(words[next..].Select(w => w.Raw)));
    }

    /// <summary><c>pg_split_opts</c>, utils/init/postinit.c.</summary>
    private static List<(string Text, string Raw)> Split(string options)
    {
        List<(string, string)> words = [];
        for (int at = 0; at < options.Length; at++)
        {
            int start = at;
            var text = new StringBuilder();
            for (bool escaped = false; at < options.Length && (escaped || !IsSpace(options[at])); at++)
            {
                escaped = !escaped && options[at] == '\\';
                if (!escaped)
                {
                    text.Append(options[at]);
                }
            }

            if (at > start)
            {
                words.Add((text.ToString(), options[start..at]));
            }
        }

        return words;
    }

    private static bool IsSpace(char c) => c is ' ' or (>= '\t' and <= '\r');
}
