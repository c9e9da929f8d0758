using System.Buffers;
using System.Text;
using Redoubt.Control.Values;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Startup;

/// <summary>How a client selects a route at any port: by the parameter <c>redoubt.branch</c>, or by the server name of TLS.</summary>
internal static class BranchOption
{
    public const string Name = "redoubt.branch";

    /// <summary>The largest edit distance of a name that counts as mistyped. A distance of 3 would refuse <c>report.branch</c>.</summary>
    private const int MaxTypos = 2;

    /// <summary>The switches of <c>process_postgres_switches</c> (tcop/postgres.c) that take an argument.</summary>
    private static readonly SearchValues<char> WithArgument = SearchValues.Create("BCcDdfhkNprStvW-");

    /// <summary>pgshim's parameters that a client may set.</summary>
    private static readonly string[] OtherNames =
    [
        "redoubt.session_moves", "redoubt.stateless_libraries", "redoubt.show_os_pids", "redoubt.outbound", "redoubt.read_consistency",
        "redoubt.replica_transactions",
    ];

    /// <summary>The name of the route that a client selects; empty for the cluster.</summary>
    /// <exception cref="RefusedException">The server name and the parameter disagree.</exception>
    public static string SelectRoute(string? named, string? branch)
    {
        if (named is not null && branch is not null && named != branch)
        {
            throw new RefusedException(
                SqlStates.InvalidParameterValue,
                $"the address selects branch {UserText.Quote(named)} and {Name} selects {UserText.Quote(branch)}; use one of them");
        }

        return named ?? branch ?? "";
    }

    /// <summary>The branch that a server name selects; null: none.</summary>
    public static string? NamedBy(string serverName, IReadOnlyList<string> domains)
    {
        string host = serverName.TrimEnd('.').ToLowerInvariant();
        string? domain = domains.Where(d => ('.' + host).EndsWith('.' + d, StringComparison.OrdinalIgnoreCase)).MaxBy(d => d.Length);
        return domain is null || host.Length <= domain.Length + 1 ? null : host[..^(domain.Length + 1)];
    }

    /// <summary>PostgreSQL accepts any name with a dot, so a typo in the option would silently lead a client to the cluster.</summary>
    /// <param name="name">The name of any setting but this parameter.</param>
    /// <param name="value">Its value, in which the option lands when a separator is wrong.</param>
    /// <exception cref="RefusedException">The setting looks as if it was meant to select a branch.</exception>
    public static void RefuseMistyped(string name, string value)
    {
        string key = name.Trim().ToLowerInvariant().Replace('-', '_');
        string letters = string.Concat(key.Where(char.IsAsciiLetter));
        bool isUnknown = key.StartsWith("redoubt.", StringComparison.Ordinal) && !OtherNames.Contains(key);
        bool hasBothWords = letters.Contains("redoubt", StringComparison.Ordinal) && letters.Contains("branch", StringComparison.Ordinal);
        if (isUnknown || hasBothWords || IsNear(letters, "redoubtbranch", MaxTypos))
        {
            throw Mistyped($"unrecognized option {UserText.Quote(name)}");
        }

        if (Uri.UnescapeDataString(value).Contains(Name + '=', StringComparison.OrdinalIgnoreCase))
        {
            throw Mistyped($"{Name} is part of the value of {UserText.Quote(name)}");
        }
    }

    /// <summary>Removes every setting of the parameter, and of <c>redoubt.cluster</c>, from <c>options</c>.</summary>
    /// <param name="branches">Gets the values.</param>
    /// <param name="clusters">Gets those of <c>redoubt.cluster</c>.</param>
    /// <returns>The other switches, with their escapes as they were.</returns>
    /// <exception cref="RefusedException">Another switch looks as if it was meant to select a branch.</exception>
    public static string Remove(string options, List<string> branches, List<string> clusters)
    {
        var words = Split(options);
        List<string> kept = [];
        int found = branches.Count + clusters.Count, next = 0;
        while (next < words.Count && words[next].Text != "--")
        {
            int first = next;
            string word = words[next++].Text;

            // As getopt reads it: switches without an argument may precede one that has it, in this word or as the next.
            int letter = word.StartsWith('-') ? word.AsSpan(1).IndexOfAny(WithArgument) + 1 : 0;
            string? argument = null;
            if (letter > 0 && letter + 1 < word.Length)
            {
                argument = word[(letter + 1)..];
            }
            else if (letter > 0 && next < words.Count)
            {
                argument = words[next++].Text;
            }

            string[] setting = (argument ?? word).Split('=', 2);
            string value = setting.ElementAtOrDefault(1) ?? "";
            bool setsParameter = argument is not null && word[letter] is 'c' or '-';
            if (setsParameter && setting[0].ToLowerInvariant() is (Name or ClusterOption.Name) and var parameter)
            {
                (parameter == Name ? branches : clusters).Add(value);

                // The switches that precede it in its word stay.
                if (letter > 1)
                {
                    kept.Add(string.Concat(word[..letter].Select(c => IsSpace(c) || c == '\\' ? $"\\{c}" : $"{c}")));
                }

                continue;
            }

            // PostgreSQL ignores the arguments of some switches, such as -C and -D.
            if (argument is not null && !setsParameter && setting[0].Equals(Name, StringComparison.OrdinalIgnoreCase))
            {
                throw Mistyped($"the switch -{word[letter]} does not set {Name}");
            }

            RefuseMistyped(setting[0], value);
            kept.AddRange(words[first..next].Select(w => w.Raw));
        }

        // The words after "--" are kept unexamined, because PostgreSQL refuses them.
        return branches.Count + clusters.Count == found ? options : string.Join(' ', kept.Concat(words[next..].Select(w => w.Raw)));
    }

    private static RefusedException Mistyped(string problem) =>
        new(SqlStates.InvalidParameterValue, $"{problem}; to select a branch, connect with the options \"-c {Name}=NAME\"");

    /// <summary>Whether so many insertions, deletions, replacements or swaps of neighbours turn one text into the other.</summary>
    private static bool IsNear(ReadOnlySpan<char> a, ReadOnlySpan<char> b, int edits)
    {
        int same = a.CommonPrefixLength(b);
        a = a[same..];
        b = b[same..];
        if (a.IsEmpty || b.IsEmpty)
        {
            return a.Length + b.Length <= edits;
        }

        bool isSwap = a.Length > 1 && b.Length > 1 && a[0] == b[1] && a[1] == b[0];
        return edits-- > 0 && (IsNear(a[1..], b, edits) || IsNear(a, b[1..], edits) || IsNear(a[1..], b[1..], edits)
            || (isSwap && IsNear(a[2..], b[2..], edits)));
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
