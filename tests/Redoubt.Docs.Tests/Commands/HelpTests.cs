using Redoubt.Cli.Shell;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Local;
using static Redoubt.Docs.Tests.Commands.Programs;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>What holds for every page of help of both programs.</summary>
[Collection(nameof(Programs))]
public sealed class HelpTests
{
    [Fact]
    public void Every_page_fits_a_screen_and_has_examples_that_parse()
    {
        Assert.All(LocalCommands.Keys, name => AssertPage(LocalOutput($"help {name}"), "./redoubt", line => ParseLocal(line)));
        Assert.All(
            PluginCommands.Values.Select(command => Help.Of(command.Verb, command.Action)).Append(Help.Of(Plugin.Verbs)),
            page => AssertPage(page, "kubectl redoubt", line => ParsePlugin(line)));
        Assert.All(PluginCommands, command => Assert.Matches(
            $"(?s)Usage: kubectl redoubt {command.Key} .*Example: kubectl redoubt {command.Key} ",
            Help.Of(command.Value.Verb, command.Value.Action)));
    }

    [Fact]
    public void Every_command_has_a_group()
    {
        string local = LocalOutput(""), plugin = Help.Of(Plugin.Verbs);
        var names = Programs.Local.Subcommands.Where(c => !c.Hidden).Select(c => c.Name).Except(["help", "version"]);
        Assert.All(names, name => Assert.Contains($"\n  {name} ", local, StringComparison.Ordinal));
        Assert.All(Plugin.Verbs, verb => Assert.Contains($"\n  {verb.Name} ", plugin, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "--help")]
    [InlineData("help", "-h")]
    [InlineData("help branch detach", "branch detach --help")]
    [InlineData("help status", "status shop --help")]
    [InlineData("version", "--version")]
    public void The_commands_print_what_the_options_print(string command, string option) =>
        Assert.Equal(LocalOutput(option), LocalOutput(command));

    [Fact]
    public void An_installation_offers_nothing_that_needs_a_clone()
    {
        CommandTree.Announce();
        var root = CommandTree.Create(isInstalled: true);
        string pages = string.Concat(CommandTree.Walk(root).Select(node => LocalOutput($"help {string.Join(' ', node.Words)}", root)));
        Assert.DoesNotMatch(@"\./redoubt|(\n  |redoubt )(test|pack|simulate|kind) ", pages);
        Assert.DoesNotContain("\n  failover ", LocalOutput("help bench", root), StringComparison.Ordinal);
        Assert.DoesNotContain("did you mean", Refusal("simulat"), StringComparison.Ordinal);
        string[] lines = ["test", "test --help", "help pack", "simulate", "kind up", "bench failover"];
        Assert.All(lines, line => Assert.Contains("in a clone", Refusal(line), StringComparison.Ordinal));

        string Refusal(string line) =>
            Assert.Throws<CliException>(() => line[0] == 'h' ? LocalOutput(line, root) : (object)ParseLocal(line, root)).Message;
    }

    private static void AssertPage(string page, string program, Action<string> parse)
    {
        string[] lines = page.TrimEnd().Split('\n');
        Assert.True(lines.Length <= 55 && lines.All(line => line.Length <= 80), $"{lines.Length} lines:\n{page}");
        Assert.Contains($"\nUsage: {program} ", page, StringComparison.Ordinal);
        string[] examples = page.Replace("\\\n", "", StringComparison.Ordinal).Split($"\nExample: {program} ")[1..];
        Assert.NotEmpty(examples);
        Array.ForEach(examples, example => parse(example.Split(" > ")[0]));
    }
}
