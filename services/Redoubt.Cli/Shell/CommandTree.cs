using System.CommandLine;
using System.CommandLine.Parsing;
using Redoubt.Cli.Commands;
using Redoubt.Cli.Commands.Branches;
using Redoubt.Cli.Commands.Gateway;
using Redoubt.Cli.Commands.History;
using Redoubt.Cli.Commands.Imports;
using Redoubt.Cli.Commands.Streams;
using Redoubt.Cli.Commands.Upgrades;
using Redoubt.Cli.Commands.WebConsole;
using Redoubt.Cli.Inspect;
using Redoubt.Control.Imports;
using Redoubt.Control.Values;
using Redoubt.Local;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Shell;

/// <summary>All commands of the program, and the checks that every argument passes before a command sees it.</summary>
internal static class CommandTree
{
    /// <summary>PATH_MAX: no name, path or URL is longer.</summary>
    private const int LongestValue = 4096;

    /// <summary>Tells <see cref="CommandName"/> of the commands.</summary>
    public static void Announce() => CommandName.Commands = new(() => [.. Build().Subcommands.Select(c => c.Name), "--help"]);

    public static RootCommand Create()
    {
        var root = Build();
        foreach (var symbol in Walk(root).SelectMany(node => node.Command.Options.Prepend<Symbol>(node.Command)))
        {
            if (symbol.Description is { } description)
            {
                symbol.Description = CommandName.AsTyped(description);
            }
        }

        return root;
    }

    /// <summary>The commands, with their help as a checkout shows it.</summary>
    public static RootCommand Build()
    {
        var root = new RootCommand("Stock PostgreSQL over a log-only, quorum-replicated storage service.\n\nExample: ./redoubt up")
        {
            UpCommand.Create(),
            DownCommand.Create(),
            SleepCommand.Create(),
            StatusCommand.Create(),
            ListCommand.Create(),
            LogsCommand.Create(),
            ConsoleCommand.Create(),
            LoadCommand.Create(),
            UriCommand.Create(),
            PsqlCommand.Create(),
            BinDirCommand.Create(),
            DrillCommand.Create(),
            ReplicaCommand.Create(),
            FailoverCommand.Create("failover", "Kill the primary and promote a replica on the same port."),
            FailoverCommand.Create("switchover", "Shut the primary down cleanly and promote a replica on the same port."),
            BranchCommand.Create(),
            HistoryCommands.List(),
            HistoryCommands.Diff(),
            HistoryCommands.Undo(),
            HistoryCommands.Recover(),
            StreamCommand.Create(),
            ImportCommand.Create(),
            ImportStart.Export(),
            SnapshotCommand.Create(),
            ArchiveCommand.Create(),
            RestoreCommand.Create(),
            PromoteCommand.Create(),
            UpgradeCommand.Create(),
            StorageCommand.Create(),
            TestCommand.Create(),
            SimulateCommand.Create(),
            new Command("verify", "Verify stored data and the redo engine.\n\nExample: ./redoubt verify cluster")
            {
                VerifyClusterCommand.Create(),
                VerifyRedoCommand.Create(),
            },
            BenchCommand.Create(),
            PackCommand.Create(),
            CompletionCommand.Create(),
            SuperviseCommand.Create(),
        };
        root.HelpName = "redoubt";
        return root;
    }

    /// <summary>The command and all below it that help shows, each with the words that lead to it.</summary>
    public static IEnumerable<(string[] Words, Command Command)> Walk(Command command) =>
        command.Subcommands.Where(below => !below.Hidden).SelectMany(Walk).Prepend((WordsOf(command), command));

    /// <exception cref="CliException">The arguments fit no command.</exception>
    public static ParseResult Parse(IReadOnlyList<string> arguments)
    {
        // Without response files: a value that begins with @ is a value.
        var parsed = Create().Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if ((FirstError(parsed) ?? parsed.CommandResult.Children.Select(UnusableValue).FirstOrDefault(e => e is not null)) is not { } error)
        {
            return parsed;
        }

        error = UriArgument.Redact(error);
        string[] words = [.. error.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries), "See", "./redoubt"];
        throw new CliException(string.Join(' ', [.. words, .. WordsOf(parsed.CommandResult.Command), "--help"]), CliException.WrongUsage);
    }

    private static string? FirstError(ParseResult parsed)
    {
        if (parsed.Errors.Count == 0)
        {
            return null;
        }

        // A word that fits nowhere says more than what is missing because of it.
        var error = parsed.Errors.FirstOrDefault(e => parsed.UnmatchedTokens.Any(t => e.Message.Contains(t, StringComparison.Ordinal)))
            ?? parsed.Errors[0];

        // "Cannot parse argument 'x' for option '--port' as expected type 'System.Int32'": the type is ours, not the caller's.
        return error.Message.Split(" as expected type ")[0].TrimEnd('.') + '.';
    }

    /// <summary>An empty value is an unset shell variable more often than not, and must not pass for the default.</summary>
    private static string? UnusableValue(SymbolResult result)
    {
        string? name = result switch
        {
            OptionResult { Option.Name: not "--filter" } option => option.Option.Name,
            ArgumentResult { Argument.Arity.MaximumNumberOfValues: 1 } argument => argument.Argument.Name,
            _ => null,
        };
        return name is null ? null : result.Tokens.Select(token => token.Value switch
        {
            "" => $"{name} is empty; give it a value.",
            { Length: > LongestValue } => $"{name} {UserText.Quote(token.Value)} is too long; use at most {LongestValue} characters.",
            var text when text.Any(char.IsControl) => $"{name} {UserText.Quote(text)} has a control character; remove it.",
            _ => null,
        }).FirstOrDefault(error => error is not null);
    }

    private static string[] WordsOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent ? [.. WordsOf(parent), command.Name] : [];
}
