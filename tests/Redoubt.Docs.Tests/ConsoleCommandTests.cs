using Redoubt.Cli.Shell;
using Redoubt.Docs.Tests.Commands;
using Redoubt.WebConsole.Advice;

namespace Redoubt.Docs.Tests;

/// <summary>The web console shows only commands and options that exist.</summary>
[Collection(nameof(Programs))]
public sealed class ConsoleCommandTests
{
    [Fact]
    public void The_command_line_parses_every_local_command()
    {
        foreach (string[] words in CommandTemplates.Of(new("./redoubt", "shop", ["--name", "shop"], IsKubernetes: false)).Values)
        {
            Assert.Empty(CommandTree.Parse([.. words[1..].Select(Filled)]).Errors);
        }
    }

    [Fact]
    public void The_plugin_parses_every_command_of_its_own()
    {
        var all = CommandTemplates.Of(new("kubectl redoubt", "shop", ["-n", "prod"], IsKubernetes: true)).Values;
        foreach (string[] words in all.Where(words => words[1] == "redoubt"))
        {
            Assert.Empty(Programs.Plugin.Accept([.. words[2..].Select(Filled)]).Errors);
        }
    }

    private static string Filled(string word) => word switch
    {
        "{by}" => "wait",
        ['{', '-', ..] => word[1..^1],
        ['{', ..] => "7",
        _ => word,
    };
}
