using Redoubt.Cli.Shell;
using Redoubt.CommandLine;
using Redoubt.Tools.Commands;

namespace Redoubt.Cli.Tests;

/// <summary>The tools are a program of their own, to which <c>redoubt</c> forwards.</summary>
public sealed class ToolsProgramTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-tools-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public void The_command_line_does_not_link_the_tools() =>
        Assert.DoesNotContain(typeof(CommandTree).Assembly.GetReferencedAssemblies(), library => library.Name == "Redoubt.Tools");

    [Fact]
    public void A_command_is_forwarded_if_it_or_its_help_needs_the_tools()
    {
        foreach (var command in CommandTree.Create(ToolCommands.Create).Walk().Skip(1))
        {
            string[] words = command.Words();
            bool isTool = words is ["bench" or "test" or "pack" or "simulate", ..] or ["verify", "redo"];
            bool listsTools = words is ["verify"] or ["completion"];
            Assert.True(ToolsProgram.Handles(words) == (isTool || listsTools), command.Name);
            Assert.True(ToolsProgram.Handles(["help", .. words]) == (isTool || listsTools), command.Name);
        }
    }

    [Fact]
    [Full]
    public async Task Forwarding_leaves_no_temporary_file()
    {
        string temporary = Directory.CreateDirectory(Path.Combine(_home, "tmp")).FullName;
        var run = await CommandLine.RunAsync(_home, new Dictionary<string, string> { ["TMPDIR"] = temporary }, "bench", "--help");
        Assert.Equal(0, run.ExitCode);
        Assert.Empty(Directory.GetFileSystemEntries(temporary));
    }

    [Theory]
    [InlineData("help bench commit", 0, "--zone-delay", "")]
    [InlineData("--help verify", 0, "Replay the WAL", "")]
    [InlineData("completion bash", 0, "' bench commit --part'", "")]
    [InlineData("bench comit", 2, "", "did you mean commit")]
    [Full]
    public async Task The_tools_answer_on_the_same_streams_with_their_exit_status(string line, int status, string output, string error)
    {
        var run = await CommandLine.RunAsync(_home, line.Split(' '));
        Assert.Equal(status, run.ExitCode);
        Assert.Contains(output, run.Output, StringComparison.Ordinal);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }
}
