using System.CommandLine;

namespace Redoubt.CommandLine;

/// <summary>The commands <c>help</c> and <c>version</c>, which do the same as the options of those names.</summary>
internal static class HelpCommands
{
    public static Command Help()
    {
        var words = new Argument<string[]>("COMMAND") { Description = "A command, such as status or branch create." };
        var command = new Verb("help", "List the commands, or describe one.", "branch create", words) { NamesCluster = false };
        command.SetAction(parsed =>
        {
            var topic = (parsed.GetValue(words) ?? []).Aggregate(parsed.RootCommandResult.Command, Below);
            parsed.InvocationConfiguration.Output.Write(CommandHelp.Of(topic));
        });
        return command;
    }

    public static Command Version()
    {
        var command = new Verb("version", "Print the version.", "") { NamesCluster = false };
        command.SetAction(parsed => parsed.RootCommandResult.Command.Parse(["--version"]).Invoke(parsed.InvocationConfiguration));
        return command;
    }

    private static Command Below(Command parent, string word)
    {
        var command = parent.Below(word) ?? throw UsageErrors.NoCommand(word, parent);
        command.Program().RequireAvailable(command);
        return command;
    }
}
