using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Shell;

/// <summary>
/// Answers kubectl's shell completion (<c>kubectl_complete-redoubt</c>). It gets the words so far, the last one unfinished, and prints one
/// candidate a line, then a Cobra directive. The shell filters the candidates. A failure gives none.
/// </summary>
internal static class Completion
{
    /// <summary>The first argument that asks for completion.</summary>
    public const string Word = "__complete";

    private const string NoFileNames = ":4";
    private const string FileNames = ":0";

    public static async Task<int> RunAsync(CommandProgram plugin, string[] typed, Signals signals)
    {
        string[] finished = [.. typed.SkipLast(1)];
        string unfinished = typed.LastOrDefault() ?? "";
        var (words, options) = ClusterArgument.Split(plugin, finished);
        var command = words.Aggregate<string, Command>(plugin, (parent, word) => parent.Below(word) ?? parent);

        // The verb may not be known yet. Every verb has the options that select the namespace.
        var common = plugin.Read(["status", "--timeout=10s", .. options]);
        string? previous = unfinished.Split('=') is [['-', ..] name, _] ? name : finished.LastOrDefault();
        var awaiting = command.Options.Concat(common.CommandResult.Command.Options)
            .FirstOrDefault(option => option.Arity.MinimumNumberOfValues > 0 && option.Names().Contains(previous));
        try
        {
            await using var call = new KubernetesCall(common, signals);
            var candidates = unfinished switch
            {
                _ when finished.Contains("--") => [],
                _ when awaiting is not null => await ValuesAsync(awaiting, call, words.ElementAtOrDefault(1)),
                ['-', ..] => command.OptionNames(),
                _ when words.Length > command.Words().Length => [],
                _ => await WordsAsync(command, call),
            };
            candidates.ToList().ForEach(Console.WriteLine);
        }
        catch (CliException)
        {
            // An error would be printed into the middle of the user's command line.
        }

        Console.WriteLine(awaiting?.HelpName is "FILE" or "FOLDER" ? FileNames : NoFileNames);
        return 0;
    }

    private static async Task<IEnumerable<string>> WordsAsync(Command command, KubernetesCall call) => command.Words() switch
    {
        [] => command.Program().Listings.Select(listing => listing.Command.Name),
        ["snapshot"] => [.. command.Offered(), .. await NamesAsync(call, DatabaseCluster.Plural)],
        _ when ClusterArgument.IsTakenBy(command) => await NamesAsync(call, DatabaseCluster.Plural),
        [_, "create" or "list"] => [],
        ["snapshot", _] => await NamesAsync(call, DatabaseSnapshot.Plural),
        ["branch", _] => await NamesAsync(call, DatabaseBranch.Plural),
        ["stream", _] => await NamesAsync(call, ChangeStream.Plural),
        _ => command.Offered(),
    };

    private static async Task<IEnumerable<string>> ValuesAsync(Option option, KubernetesCall call, string? cluster) => option switch
    {
        { Name: "--namespace" } => (await (await call.ApiAsync()).NamespacesAsync()).Select(n => n.Name()),
        { Name: "--context" } => (await call.Kubectl.CaptureAsync(["config", "get-contexts", "--output=name"], call.Deadline)).Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries),
        { Name: "--name" } => await NamesAsync(call, DatabaseCluster.Plural),
        { HelpName: "SNAPSHOT" or SharedOptions.Point } => await NamesAsync(call, DatabaseSnapshot.Plural),
        { HelpName: "BRANCH" } => await NamesAsync(call, DatabaseBranch.Plural),
        { HelpName: "REPLICA" } => (await call.ClusterAsync(cluster)).Status?.ReplicaPods?.Select(r => r.Name) ?? [],
        _ => option.Choices(),
    };

    private static async Task<IReadOnlyList<string>> NamesAsync(KubernetesCall call, string plural) =>
        await (await call.ApiAsync()).NamesAsync(plural);
}
