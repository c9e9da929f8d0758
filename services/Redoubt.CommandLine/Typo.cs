using System.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Values;

namespace Redoubt.CommandLine;

/// <summary>Builds the errors for an unknown command or option, with suggestions. A suggestion is never run.</summary>
internal static class Typo
{
    private const int MostSuggestions = 3;

    /// <summary>Groups of words that mean about the same in other tools. A user who types <c>rm</c> is offered <c>delete</c>.</summary>
    private static readonly string[][] Synonyms =
    [
        ["up", "start", "create", "add", "new"], ["down", "stop", "destroy", "delete", "remove", "drop", "rm"], ["list", "ls", "get", "ps"],
        ["status", "show", "describe", "info"], ["psql", "connect"], ["branch", "clone", "fork"], ["snapshot", "archive", "backup"],
    ];

    /// <summary>The parent is the command whose subcommand is unknown; it is empty for the program itself.</summary>
    public static string NoCommand(string word, string parent, IEnumerable<string> known) =>
        $"There is no command {$"{parent} {Shown(word)}".TrimStart()}{Suggestion(word, known)}";

    public static string NoOption(string word, Command command)
    {
        string name = word.Split('=')[0];
        string place = command.Path() is [_, ..] path ? $" for {path}" : "";
        return $"There is no option {Shown(name)}{place}{Suggestion(name, command.OptionNames())}";
    }

    /// <summary>Returns a text such as " (did you mean status?)", or an empty one if no known name is close to the word.</summary>
    public static string Suggestion(string word, IEnumerable<string> known)
    {
        string typed = word.TrimStart('-').ToLowerInvariant();
        var closest = known.Distinct().GroupBy(name => Rank(typed, name.TrimStart('-'))).Where(same => same.Key is not null)
            .MinBy(same => same.Key);
        return closest is null ? "" : $" (did you mean {string.Join(" or ", closest.Take(MostSuggestions))}?)";
    }

    private static string Shown(string word) => UserText.Quote(UriArgument.Redact($"'{word}'").Trim('\''))[1..^1];

    private static int? Rank(string typed, string name)
    {
        if (Synonyms.Any(words => words.Contains(typed) && words.Contains(name)))
        {
            return 0;
        }

        int allowed = typed.Length > 5 ? 2 : 1;
        int edits = Math.Abs(typed.Length - name.Length) <= allowed ? Distance(typed, name) : int.MaxValue;
        if (edits <= allowed)
        {
            return edits;
        }

        return typed.Length >= 3 && name.Contains(typed, StringComparison.Ordinal) ? allowed + 1 : null;
    }

    /// <summary>The edit distance, in which swapping two neighbours is one edit.</summary>
    private static int Distance(string a, string b)
    {
        int[,] edits = new int[a.Length + 1, b.Length + 1];
        for (int i = 0; i <= a.Length; i++)
        {
            for (int j = 0; j <= b.Length; j++)
            {
                if (i == 0 || j == 0)
                {
                    edits[i, j] = i + j;
                    continue;
                }

                int replaced = edits[i - 1, j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
                edits[i, j] = Math.Min(replaced, Math.Min(edits[i - 1, j], edits[i, j - 1]) + 1);
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    edits[i, j] = Math.Min(edits[i, j], edits[i - 2, j - 2] + 1);
                }
            }
        }

        return edits[a.Length, b.Length];
    }
}
