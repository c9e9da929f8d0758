using System.CommandLine;
using System.CommandLine.Parsing;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Tools;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>The options that every verb parses.</summary>
internal static class Options
{
    public static readonly Option<string?> Namespace = Repeatable("--namespace", "NAME", "Namespace of the cluster.", "-n");
    public static readonly Option<string?> Context = Repeatable("--context", "CONTEXT", "Context of the kubeconfig.");
    public static readonly Option<string?> Kubeconfig = Repeatable("--kubeconfig", "FILE", "Path of the kubeconfig.");
    public static readonly Option<string?> CacheDir = Repeatable("--cache-dir", "FOLDER", "Cache directory of kubectl.");
    public static readonly Option<string?> Timeout = Repeatable("--timeout", "DURATION", "How long to wait, for example 90s or 10m.");
    public static readonly Option<bool> Help = Flag("--help", "Show this text.", "-h");

    public static readonly Option<bool> Superuser = Flag("--superuser", "Connect as the superuser, not as the application's role.");
    public static readonly Option<bool> Replica = Flag("--replica", "Connect to a replica, not to the primary.");
    public static readonly Option<bool> Storage = Flag("--storage", "Show the storage pods, not PostgreSQL's.");
    public static readonly Option<bool> Follow = SharedOptions.Follow().WithNote("It starts with the last 20 of each pod.");
    public static readonly Option<bool> Force = SharedOptions.ForcePromotion();
    public static readonly Option<string?> Snapshot = Text("--snapshot", "SNAPSHOT", "Restore this DatabaseSnapshot.");
    public static readonly Option<string?> ToLsn = SharedOptions.ToLsn();
    public static readonly Option<string?> ToTime = SharedOptions.ToTime();

    public static readonly Option<string?> Cluster = SharedOptions.Cluster<string?>().WithNote("Default: the namespace's only one.");
    public static readonly Option<string> Output = SharedOptions.Output();

    /// <summary>Those that have an effect on every verb.</summary>
    public static readonly IReadOnlyList<Option> Common = [Cluster, Namespace, Context, Kubeconfig, CacheDir, Timeout, Help];

    /// <summary>Those that every verb accepts, because scripts may pass them; a verb that has no use for one warns.</summary>
    public static readonly IReadOnlyList<Option> Tolerated = [Superuser, Replica, Storage, Follow, Force, Snapshot, ToTime, ToLsn];

    /// <summary>kubectl as the command line asks for it.</summary>
    public static KubectlProgram Kubectl(ParseResult parsed) =>
        new(Last(parsed, Namespace), Last(parsed, Context), Last(parsed, Kubeconfig), Last(parsed, CacheDir));

    /// <summary>The last value of an option; null when it is absent or empty. Safe on a command line with errors.</summary>
    public static string? Last(ParseResult parsed, Option option) =>
        parsed.GetResult(option) is { Tokens: [.., { Value: { Length: > 0 } value }] } ? value : null;

    /// <summary>As in kubectl, the last value wins.</summary>
    private static Option<string?> Repeatable(string name, string placeholder, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = placeholder, Arity = ArgumentArity.OneOrMore, CustomParser = LastToken };

    private static string LastToken(ArgumentResult result) => result.Tokens[^1].Value;
}
