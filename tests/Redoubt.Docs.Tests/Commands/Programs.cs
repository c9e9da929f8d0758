using System.CommandLine;
using System.Text.RegularExpressions;
using Redoubt.Cli.Shell;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Shell;
using Redoubt.Tools.Commands;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>Both command lines, in this process. Lines are parsed, and only help is run.</summary>
internal static partial class Programs
{
    public static CommandProgram Local { get; } = LocalTree(isInstalled: false);

    public static CommandProgram Plugin { get; } = new Plugin();

    public static Dictionary<string, Command> LocalCommands { get; } = Local.Walk().ToDictionary(command => command.Path());

    public static Dictionary<string, Command> PluginCommands { get; } = Plugin.Walk().ToDictionary(command => command.Path());

    /// <summary>On a machine whose clusters have these names, most of which are also other words.</summary>
    public static CommandProgram LocalTree(bool isInstalled)
    {
        var tree = CommandTree.Create(isInstalled, ToolCommands.Create);
        tree.ClusterExists = name => name is "shop" or "list" or "compute" or "8812";
        return tree;
    }

    public static string[] Words(string line) => [.. Word().Matches(line).Select(word => word.Value.Trim('\''))];

    public static ParseResult ParseLocal(string line) => Local.Accept(Words(line));

    public static ParseResult ParsePlugin(string line) => Plugin.Accept(Words(line));

    public static string Output(this CommandProgram program, string line)
    {
        using var output = new StringWriter();
        Assert.Equal(0, program.Accept(Words(line)).Invoke(new() { Output = output, EnableDefaultExceptionHandler = false }));
        return output.ToString();
    }

    public static bool IsCalled(this Option option, string name) => option.Name == name || option.Aliases.Contains(name);

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();
}
