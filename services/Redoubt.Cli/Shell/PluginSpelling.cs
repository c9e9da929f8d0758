using System.CommandLine;
using System.Text.RegularExpressions;
using Redoubt.CommandLine;

namespace Redoubt.Cli.Shell;

/// <summary>Accepts the cluster as an argument, as <c>kubectl redoubt</c> does. A line that is valid here keeps its meaning.</summary>
internal sealed partial class PluginSpelling(Func<string[], ParseResult> parse, Func<string, bool> clusterExists)
{
    /// <summary>Whether a bare argument names the cluster. It does not where it could be another name: <c>replica add NAME</c>.</summary>
    public static bool TakesClusterName(Command command) => command.Arguments.Count == 0
        && command.Options.Any(option => option.Aliases.Contains("--cluster"))
        && command.Words() is [_] or ["import" or "archive" or "verify", _];

    /// <summary>Rewrites <c>status NAME</c> to use <c>--name</c>, and <c>restore --snapshot S</c> to <c>snapshot restore S</c>.</summary>
    /// <exception cref="CliException">The line is ambiguous.</exception>
    public string[] Translate(string[] line)
    {
        line = WithNameOption(line);
        int snapshot = Array.FindIndex(line, word => word.Split('=')[0] == "--snapshot");
        if (line is not ["restore", ..] || snapshot < 0 || parse(line).Errors.Count == 0)
        {
            return line;
        }

        return line.Contains("--in-place")
            ? throw CliException.Usage("On one machine a snapshot is restored into a new cluster", "write --as NEW in place of --in-place.")
            : ["snapshot", .. line[..snapshot], .. line[snapshot].Split('=', 2)[1..], .. line[(snapshot + 1)..]];
    }

    /// <summary>The words that flags have consumed: the parser takes a following <c>true</c> or <c>false</c> as a flag's value.</summary>
    private static IEnumerable<string> FlagValues(ParseResult parsed) => parsed.CommandResult.Command.Options.OfType<Option<bool>>()
        .SelectMany(flag => parsed.GetResult(flag)?.Tokens ?? []).Select(token => token.Value);

    /// <summary>Matches a cluster name, except a number (more likely a version, port or transaction) and the word <c>help</c>.</summary>
    [GeneratedRegex(@"^(?!help\z|[0-9]+\z)[a-z0-9][a-z0-9-]{0,39}\z")]
    private static partial Regex ClusterName();

    [GeneratedRegex(@"^((compute|gateway|upgrade|supervisor|certificates|membership|restore)\z|(replica|storage|branch|stream|kept)-)")]
    private static partial Regex ProcessName();

    private bool IsCluster(string word) => ClusterName().IsMatch(word) && clusterExists(word);

    private string[] WithNameOption(string[] line)
    {
        var parsed = parse(line);
        var command = parsed.CommandResult.Command;
        bool IsAction(string word) =>
            parsed.RootCommandResult.Command.Subcommands.Any(verb => verb.Name == line[0] && verb.Subcommands.Any(c => c.Name == word));
        switch (line)
        {
            case ["logs", var name, .. var rest] when !ProcessName().IsMatch(name) && IsCluster(name):
                return UsageErrors.WithCluster(["logs"], name, rest);
            case var _ when TakesClusterName(command) && FlagValues(parsed).FirstOrDefault(IsCluster) is { } word:
                throw CliException.Usage(
                    $"{word} may be a cluster or the value of a flag", "name the cluster with --name, and give the flag no value.");
            case ["undo", var name, .. var rest] when ClusterName().IsMatch(name)
                && (parsed.GetResult("XID")?.Tokens.Count > 1 || parsed.Tokens.Any(token => token.Value == "--since")):
                return UsageErrors.WithCluster(["undo"], name, rest);
            case var _ when parsed.Errors.Count == 0:
                return line;
            case ["recover", var name, var kind, .. var rest] when !IsAction(name) && IsAction(kind) && ClusterName().IsMatch(name):
                return UsageErrors.WithCluster(["recover", kind], name, rest);

            // The cluster must exist, or a mistyped subcommand would pass for one.
            case ["snapshot", var name, .. var rest] when !IsAction(name) && IsCluster(name):
                return rest.FirstOrDefault(IsAction) is { } action
                    ? throw CliException.Usage(
                        $"{action} may be a command or a snapshot's name", $"write ./redoubt snapshot COMMAND --name {name}")
                    : UsageErrors.WithCluster(["snapshot", "create"], name, rest);
        }

        if (!TakesClusterName(command) || parsed.UnmatchedTokens is not [var stray, ..] || !ClusterName().IsMatch(stray))
        {
            return line;
        }

        // The stray word may be an option without its dashes, or the rest of an unquoted value. In such cases it counts as a name only if
        // that cluster exists.
        int first = command.Words().Length;
        int at = Array.IndexOf(line, stray, first);
        bool isPlain = at == first && command.Options.All(option => option.Name != $"--{stray}");
        bool isName = isPlain || (at >= first && at == Array.LastIndexOf(line, stray) && IsCluster(stray));
        return isName ? UsageErrors.WithCluster(line[..at], stray, line[(at + 1)..]) : line;
    }
}
