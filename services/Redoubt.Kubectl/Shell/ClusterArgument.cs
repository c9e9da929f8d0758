using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Shell;

/// <summary>
/// Translates a command line from kubectl's style, where options stand anywhere and the cluster is an argument, into the command tree's,
/// where the verb comes first and the cluster is in <c>--name</c>.
/// </summary>
internal static class ClusterArgument
{
    public static bool IsTakenBy(Command command) =>
        command is Verb { NamesCluster: true, Subcommands.Count: 0 } && command.Words() is [not "list"] or ["import", _];

    public static string[] Translate(CommandProgram plugin, string[] line)
    {
        var (words, options) = Split(plugin, line);
        string[] passed = line[(words.Length + options.Length)..];
        bool Has(params string[] names) => options.Any(option => names.Contains(option.Split('=', ':')[0]));
        bool IsAction(string word) => plugin.Below(words[0])!.Below(word) is not null;

        // Locally, a line with --name and no --in-place changes nothing, so that one is refused here too.
        if (words is ["restore", ..] && !Has("--as", "--in-place", "--name", "--cluster"))
        {
            options = ["--in-place", .. options];
        }

        string[] translated = words switch
        {
            ["snapshot"] when !Has("--help", "-h") => ["snapshot", "create", .. options],
            ["snapshot", var name, .. var rest] when !IsAction(name) => Named(["snapshot", "create", .. rest], name),
            ["recover", var name, var kind, _, ..] when IsAction(kind) => Named(["recover", .. words[2..]], name),
            ["import", var action, var name, .. var rest] when IsAction(action) => Named(["import", action, .. rest], name),

            // In "undo WORD", a word that begins with a letter is a cluster's name. A transaction's id begins otherwise.
            ["undo", [>= 'a' and <= 'z', ..] name, .. var rest] when rest.Length > 0 || Has("--since") => Named(["undo", .. rest], name),
            [not "undo" and var verb, var name, .. var rest] when plugin.Below(verb) is { } command && IsTakenBy(command) =>
                Named([verb, .. rest], name),
            _ => [.. words, .. options],
        };
        RefuseMisread(plugin.Read(translated), options);
        return [.. translated, .. passed];

        string[] Named(string[] before, string cluster) => UsageErrors.WithCluster(before, cluster, options);
    }

    /// <summary>Sorts what stands before <c>--</c> into options with their values, and the other words.</summary>
    public static (string[] Words, string[] Options) Split(CommandProgram plugin, string[] line)
    {
        // A verb without a cluster is judged by its own options: -f takes a value for convert, and is a flag for logs.
        List<Verb> verbs = line is [var first, ..] && plugin.Below(first) is Verb { NamesCluster: false, Options.Count: > 0 } own
            ? [own] : plugin.ClusterVerbs();
        var valued = verbs.SelectMany(verb => verb.Options).Where(option => option is not Option<bool>)
            .SelectMany(option => option.Names()).ToHashSet();
        List<string> words = [], options = [];
        bool isValue = false;
        foreach (string word in line.TakeWhile(word => word != "--"))
        {
            var into = isValue || word is ['-', _, ..] ? options : words;
            into.Add(word);
            isValue = !isValue && valued.Contains(word);
        }

        return ([.. words], [.. options]);
    }

    /// <summary>
    /// Resolves the ambiguous line <c>snapshot WORD</c>, where the word may be a cluster or a subcommand such as <c>list</c>. If a cluster
    /// has that name, the line keeps its older meaning and takes a snapshot of it. Only the API server knows whether such a cluster exists.
    /// </summary>
    public static async Task<string[]> ResolveSnapshotAsync(CommandProgram plugin, string[] line, Signals signals)
    {
        var (words, options) = Split(plugin, line);
        if (words is not ["snapshot", var word, .. var rest] || rest.Length > 1 || line.Contains("--"))
        {
            return line;
        }

        var parsed = plugin.Read(["snapshot", "list", .. options]);
        string suggestion = Typo.Suggestion(word, plugin.Below("snapshot")!.Offered());
        if (parsed.Errors.Count > 0 || parsed.Action is CommandHelp || suggestion.Length == 0)
        {
            return line;
        }

        await using var call = new KubernetesCall(parsed, signals);
        if (call.ClusterName is not null || call.Last("--output") is not null)
        {
            return line;
        }

        var api = await call.ApiAsync();
        bool isCluster = await api.FindAsync<DatabaseCluster>(DatabaseCluster.Plural, word) is not null;
        bool isAction = plugin.Below("snapshot")!.Below(word) is not null;
        if (!isCluster && !isAction)
        {
            throw CliException.NotFound($"There is no DatabaseCluster {word} in namespace {api.Namespace}{suggestion}.");
        }

        if (isCluster && isAction)
        {
            await Console.Error.WriteLineAsync($"{word} is a cluster, so this takes a snapshot of it; with --cluster it is the command.");
            return ["snapshot", "create", .. rest, "--name", word, .. options];
        }

        return line;
    }

    private static void RefuseMisread(ParseResult parsed, string[] options)
    {
        var command = parsed.CommandResult.Command;
        if (parsed.Action is CommandHelp)
        {
            return;
        }

        // The parser would read --force=false as --force and a word.
        var flags = command.Options.OfType<Option<bool>>().SelectMany(flag => flag.Names());
        if (flags.FirstOrDefault(flag => options.Any(word => word != flag && word.Split('=', ':')[0] == flag)) is { } valued)
        {
            throw UsageErrors.Refusal($"{valued} takes no value", command);
        }

        // Only what follows -- is for psql or pgbench.
        if (command.Arguments is [{ Name: "ARGS" } passed] && parsed.GetResult(passed) is { Tokens: [{ Value: var stray }, ..] })
        {
            string error = stray is ['-', ..] ? Typo.NoOption(stray, command) : $"Too many arguments after {command.Name}";
            throw UsageErrors.Refusal(error, command);
        }
    }
}
