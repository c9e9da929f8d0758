using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>
/// Answers kubectl's shell completion (<c>kubectl_complete-redoubt</c>). It gets the words so far, the last one unfinished, and prints one
/// candidate a line, then a Cobra directive. The shell filters the candidates. A failure gives none.
/// </summary>
internal sealed class Completion(Grammar grammar, Signals signals)
{
    /// <summary>The first argument that asks for completion.</summary>
    public const string Word = "__complete";

    private const string NoFileNames = ":4";
    private const string FileNames = ":0";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    public async Task<int> RunAsync(string[] typed)
    {
        string[] finished = [.. typed.SkipLast(1)];
        string unfinished = typed.LastOrDefault() ?? "";
        var (parsed, verb, words) = grammar.Parse(finished);
        using var invocation = new Invocation(parsed, Limit, signals) { Name = words.FirstOrDefault() };
        string? previous = unfinished.Split('=') is [['-', ..] name, _] ? name : finished.LastOrDefault();
        var awaiting = Options.Common.Concat(Options.Tolerated).Concat(verb?.OwnOptions ?? [])
            .FirstOrDefault(o => o is not Option<bool> && o.Aliases.Append(o.Name).Contains(previous));
        try
        {
            var candidates = finished.Contains("--") ? []
                : awaiting is not null ? await ValuesAsync(awaiting, invocation)
                : unfinished.StartsWith('-') ? OptionNames(verb, words.FirstOrDefault())
                : verb is null ? grammar.Verbs.Select(v => v.Name)
                : verb.Actions.Count > 0 ? words switch
                {
                    [] when verb.DefaultAction is not null =>
                        [.. verb.Actions.Select(a => a.Name), .. await (await invocation.ApiAsync()).NamesAsync(DatabaseCluster.Plural)],
                    [] => verb.Actions.Select(a => a.Name),
                    [not ("create" or "list")] => await (await invocation.ApiAsync()).NamesAsync(verb.ActionKind),
                    _ => [],
                }
                : words.Length == 0 ? await (await invocation.ApiAsync()).NamesAsync(DatabaseCluster.Plural)
                : [];
            foreach (string candidate in candidates)
            {
                Console.WriteLine(candidate);
            }
        }
        catch (PluginException)
        {
            // An error would be printed into the middle of the user's command line.
        }

        Console.WriteLine(awaiting == Options.CacheDir || awaiting?.HelpName == "FILE" ? FileNames : NoFileNames);
        return 0;
    }

    private static IEnumerable<string> OptionNames(Verb? verb, string? action) =>
        (verb?.FindAction(action)?.Options ?? verb?.OwnOptions ?? [])
            .Concat([Options.Namespace, Options.Context, Options.Timeout]).Select(o => o.Name).Append("--cluster");

    private static async Task<IEnumerable<string>> ValuesAsync(Option option, Invocation invocation) => option.Name switch
    {
        "--namespace" => (await (await invocation.ApiAsync()).NamespacesAsync()).Select(n => n.Name()),
        "--context" => (await invocation.Kubectl.CaptureAsync(["config", "get-contexts", "--output=name"], invocation.Deadline)).Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries),
        _ when option.Name == "--snapshot" || option.HelpName == SharedOptions.Point =>
            await (await invocation.ApiAsync()).NamesAsync(DatabaseSnapshot.Plural),
        "--branch" or "--from" => await (await invocation.ApiAsync()).NamesAsync(DatabaseBranch.Plural),
        "--name" => await (await invocation.ApiAsync()).NamesAsync(DatabaseCluster.Plural),
        "--by" or "--output" => option.HelpName!.Split('|'),
        "--to" => (await invocation.ClusterAsync()).Status?.ReplicaPods?.Select(r => r.Name) ?? [],
        _ => [],
    };
}
