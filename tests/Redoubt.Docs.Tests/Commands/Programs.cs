using System.CommandLine;
using System.Text.RegularExpressions;
using Redoubt.Cli.Shell;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Verbs;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>Both command lines, in this process. Lines are parsed, and only help is run.</summary>
internal static partial class Programs
{
    public static RootCommand Local { get; } = CommandTree.Create(isInstalled: false);

    public static Grammar Plugin { get; } = new(AllVerbs.Create());

    public static Dictionary<string, Command> LocalCommands { get; } =
        CommandTree.Walk(Local).ToDictionary(node => string.Join(' ', node.Words), node => node.Command);

    public static Dictionary<string, (Verb Verb, VerbAction? Action)> PluginCommands { get; } = Plugin.Verbs
        .SelectMany(verb => verb.Actions.Prepend(null).Select(action => (verb, action)))
        .ToDictionary(command => $"{command.verb.Name} {command.action?.Name}".TrimEnd());

    public static string[] Words(string line) => [.. Word().Matches(line).Select(word => word.Value.Trim('\''))];

    /// <summary>On a machine whose clusters have these names, most of which are also other words.</summary>
    public static ParseResult ParseLocal(string line, RootCommand? root = null) =>
        CommandTree.Parse(root ?? Local, Words(line), name => name is "shop" or "list" or "compute" or "8812");

    public static (ParseResult Parsed, Verb? Verb, string[] Words) ParsePlugin(string line) =>
        Plugin.Read([.. Words(line).TakeWhile(word => word != "--")]);

    public static string LocalOutput(string line, RootCommand? root = null)
    {
        using var output = new StringWriter();
        Assert.Equal(0, ParseLocal(line, root).Invoke(new() { Output = output, EnableDefaultExceptionHandler = false }));
        return output.ToString();
    }

    public static bool IsCalled(this Option option, string name) => option.Name == name || option.Aliases.Contains(name);

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();
}
