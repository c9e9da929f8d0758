using System.CommandLine;
using System.CommandLine.Completions;

namespace Redoubt.CommandLine;

/// <summary>Queries of the command tree, for help, completion and usage errors.</summary>
internal static class Commands
{
    public static CommandProgram Program(this Command command) => command as CommandProgram ?? command.Parent()!.Program();

    public static Command? Parent(this Command command) => command.Parents.OfType<Command>().FirstOrDefault();

    /// <summary>The words that lead to the command, such as <c>branch</c> and <c>create</c>. The program itself has none.</summary>
    public static string[] Words(this Command command) => command.Parent() is { } parent ? [.. parent.Words(), command.Name] : [];

    /// <summary>The command as it is typed after the program's name, such as <c>branch create</c>.</summary>
    public static string Path(this Command command) => string.Join(' ', command.Words());

    public static Command? Below(this Command parent, string word) => parent.Subcommands.FirstOrDefault(below => below.Name == word);

    /// <summary>The names of the subcommands that help shows.</summary>
    public static IEnumerable<string> Offered(this Command parent) => parent.Subcommands.Where(c => !c.Hidden).Select(c => c.Name);

    /// <summary>The command and, recursively, all of its subcommands that help shows.</summary>
    public static IEnumerable<Command> Walk(this Command command) =>
        command.Subcommands.Where(below => !below.Hidden).SelectMany(Walk).Prepend(command);

    public static IEnumerable<string> Names(this Option option) => option.Aliases.Prepend(option.Name);

    /// <summary>The long names of the options that help shows.</summary>
    public static IEnumerable<string> OptionNames(this Command command) =>
        command.Options.Where(option => !option.Hidden).SelectMany(Names).Where(name => name is ['-', '-', ..]);

    /// <summary>The values that an option or argument accepts, if they are a fixed list.</summary>
    public static string[] Choices(this Symbol symbol) =>
        symbol is Option<bool> ? [] : [.. symbol.GetCompletions(CompletionContext.Empty).Select(choice => choice.Label)];

    /// <summary>The verbs that act on one cluster, without those that only group subcommands.</summary>
    public static List<Verb> ClusterVerbs(this Command root) =>
        [.. root.Walk().OfType<Verb>().Where(verb => verb is { NamesCluster: true, Subcommands.Count: 0 })];
}
