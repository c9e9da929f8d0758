using Redoubt.Cli.Shell;
using Redoubt.CommandLine;
using static Redoubt.Docs.Tests.Commands.Programs;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>What holds for every page of help of both programs.</summary>
[Collection(nameof(Programs))]
public sealed class HelpTests
{
    [Fact]
    public void Every_page_fits_a_screen_and_has_examples_that_parse()
    {
        Assert.All(LocalCommands.Keys, name => AssertPage(Programs.Local, name));
        Assert.All(PluginCommands.Keys, name => AssertPage(Plugin, name));
    }

    [Fact]
    public void Every_command_has_a_group() => Assert.All([Programs.Local, Plugin], program => Assert.All(
        program.Offered().Except(["help", "version"]),
        name => Assert.Contains($"\n  {name} ", program.Output(""), StringComparison.Ordinal)));

    [Theory]
    [InlineData("", "--help")]
    [InlineData("help", "-h")]
    [InlineData("help branch detach", "branch detach --help")]
    [InlineData("help status", "status shop --help")]
    [InlineData("version", "--version")]
    public void The_commands_print_what_the_options_print(string command, string option) =>
        Assert.All([Programs.Local, Plugin], program => Assert.Equal(program.Output(option), program.Output(command)));

    [Fact]
    public void An_installation_offers_nothing_that_needs_a_clone()
    {
        CommandTree.Announce();
        var root = LocalTree(isInstalled: true);
        string pages = string.Concat(root.Walk().Select(command => root.Output($"help {command.Path()}")));
        Assert.DoesNotMatch(@"\./redoubt|(\n  |redoubt )(test|pack|simulate|kind) ", pages);
        Assert.DoesNotContain("\n  failover ", root.Output("help bench"), StringComparison.Ordinal);
        Assert.DoesNotContain("did you mean", Refusal("simulat"), StringComparison.Ordinal);
        string[] lines = ["test", "test --help", "help pack", "simulate", "kind up", "bench failover"];
        Assert.All(lines, line => Assert.Contains("in a clone", Refusal(line), StringComparison.Ordinal));

        string Refusal(string line) =>
            Assert.Throws<CliException>(() => line[0] == 'h' ? root.Output(line) : (object)root.Accept(Words(line))).Message;
    }

    private static void AssertPage(CommandProgram program, string command)
    {
        string page = program.Output($"help {command}");
        string[] lines = page.TrimEnd().Split('\n');
        Assert.True(lines.Length <= 55 && lines.All(line => line.Length <= 80), $"{lines.Length} lines:\n{page}");
        Assert.Contains($"\nUsage: {program.TypedName} {command}", page, StringComparison.Ordinal);
        string[] examples = page.Replace("\\\n", "", StringComparison.Ordinal).Split($"\nExample: {program.TypedName} ")[1..];
        Assert.Contains(examples, example => example.StartsWith(command, StringComparison.Ordinal));
        Array.ForEach(examples, example => program.Accept(Words(example.Split(" > ")[0])));
    }
}
