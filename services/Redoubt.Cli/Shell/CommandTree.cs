using System.CommandLine;
using System.CommandLine.Help;
using Redoubt.Cli.Commands;
using Redoubt.Cli.Commands.Branches;
using Redoubt.Cli.Commands.Gateway;
using Redoubt.Cli.Commands.History;
using Redoubt.Cli.Commands.Imports;
using Redoubt.Cli.Commands.Peers;
using Redoubt.Cli.Commands.Pools;
using Redoubt.Cli.Commands.Streams;
using Redoubt.Cli.Commands.Upgrades;
using Redoubt.Cli.Commands.WebConsole;
using Redoubt.Cli.Inspect;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Shell;

/// <summary>All commands of the program.</summary>
internal static class CommandTree
{
    /// <summary>The commands that need the sources.</summary>
    private static readonly string[] CloneOnly = ["kind", "test", "simulate", "pack", "bench failover"];

    /// <summary>Tells <see cref="CommandName"/> of the commands.</summary>
    public static void Announce() => CommandName.Commands = new(() => [.. Create().Subcommands.Select(c => c.Name), "--help"]);

    public static RootCommand Create() => Create(Installation.IsPresent);

    public static RootCommand Create(bool isInstalled)
    {
        var help = new CommandHelp(isInstalled);
        var root = new RootCommand("Stock PostgreSQL over a log-only, quorum-replicated storage service.")
        {
            UpCommand.Create(),
            DownCommand.Create(),
            SleepCommand.Create(),
            WakeCommand.Create(),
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
            FailoverCommand.Create("switchover", SharedVerbs.Summary("switchover")),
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
            PeerCommands.Demote(),
            PeerCommands.Rejoin(),
            UpgradeCommand.Create(),
            StorageCommand.Create(),
            StoragePoolCommand.Create(),
            KindCommand.Create(),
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
            HelpCommands.Help(help),
            HelpCommands.Version(),
            SuperviseCommand.Create(),
        };
        root.Options.OfType<HelpOption>().Single().Action = help;
        foreach (var command in Walk(root).Select(node => node.Command).Where(NeedsClone).ToList())
        {
            command.Hidden = isInstalled;
        }

        return root;
    }

    /// <summary>The command and all below it that help shows, each with the words that lead to it.</summary>
    public static IEnumerable<(string[] Words, Command Command)> Walk(Command command) =>
        command.Subcommands.Where(below => !below.Hidden).SelectMany(Walk).Prepend((WordsOf(command), command));

    /// <exception cref="CliException">The arguments fit no command.</exception>
    public static ParseResult Parse(IReadOnlyList<string> arguments) =>
        Parse(Create(), arguments, name => File.Exists(ClusterPaths.Of(name, null).Spec));

    public static ParseResult Parse(RootCommand root, IReadOnlyList<string> arguments, Func<string, bool> clusterExists)
    {
        // Without response files: a value that begins with @ is a value.
        ParseResult Read(string[] line) => root.Parse(line, new ParserConfiguration { ResponseFileTokenReplacer = null });
        var parsed = Read(arguments.Count == 0 ? ["--help"] : new PluginSpelling(Read, clusterExists).Translate([.. arguments]));
        _ = Available(parsed.CommandResult.Command);
        UsageErrors.Check(parsed);
        return parsed;
    }

    /// <summary>Such as <c>branch create</c>; empty for the root.</summary>
    public static string PathOf(Command command) => string.Join(' ', WordsOf(command));

    public static bool NeedsClone(Command command) => CloneOnly.Contains(PathOf(command));

    /// <exception cref="CliException">An installation cannot run it.</exception>
    public static Command Available(Command command) => command.Hidden && NeedsClone(command)
        ? throw new CliException(
            $"{PathOf(command)} needs Redoubt's sources, which an installation lacks; run it in a clone of the repository.")
        : command;

    private static string[] WordsOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent ? [.. WordsOf(parent), command.Name] : [];
}
