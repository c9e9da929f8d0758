using System.CommandLine;

namespace Redoubt.Cli.Shell;

/// <summary><c>./redoubt help</c> and <c>./redoubt version</c>: the same as the options.</summary>
internal static class HelpCommands
{
    public static Command Help(CommandHelp help)
    {
        var words = new Argument<string[]>("COMMAND") { Description = "A command, such as up or branch create." };
        var command = new Command("help", "List the commands, or describe one.\n\nExample: ./redoubt help branch create") { words };
        command.SetAction(parsed =>
        {
            var topic = (parsed.GetValue(words) ?? []).Aggregate(parsed.RootCommandResult.Command, Below);
            parsed.InvocationConfiguration.Output.Write(help.Of(topic));
        });
        return command;
    }

    public static Command Version()
    {
        var command = new Command("version", "Print the version.\n\nExample: ./redoubt version");
        command.SetAction(parsed => parsed.RootCommandResult.Command.Parse(["--version"]).Invoke(parsed.InvocationConfiguration));
        return command;
    }

    private static Command Below(Command parent, string word) => CommandTree.Available(
        parent.Subcommands.FirstOrDefault(command => command.Name == word) ?? throw UsageErrors.NoCommand(word, parent));
}
