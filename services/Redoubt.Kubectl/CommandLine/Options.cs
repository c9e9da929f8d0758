using System.CommandLine;
using System.CommandLine.Parsing;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>The options that every verb parses.</summary>
internal static class Options
{
    /// <summary>Placeholder of a point in a cluster's history.</summary>
    public const string Point = "TIME|LSN|SNAPSHOT";

    public static readonly Option<string> Namespace = Repeatable("--namespace", "NAMESPACE", "Namespace of the cluster.", "-n");
    public static readonly Option<string> Context = Repeatable("--context", "CONTEXT", "Context of the kubeconfig.");
    public static readonly Option<string> Kubeconfig = Repeatable("--kubeconfig", "FILE", "Path of the kubeconfig.");
    public static readonly Option<string> CacheDir = Repeatable("--cache-dir", "FOLDER", "Cache directory of kubectl.");
    public static readonly Option<string> Timeout = Repeatable("--timeout", "DURATION", "How long to wait, for example 90s or 10m.");
    public static readonly Option<bool> Help = Flag("--help", "Show this text.", "-h");

    public static readonly Option<bool> Superuser = Flag("--superuser", "Connect as the superuser, not as the application's role.");
    public static readonly Option<bool> Replica = Flag("--replica", "Connect to a replica, not to the primary.");
    public static readonly Option<bool> Storage = Flag("--storage", "Show the storage pods, not PostgreSQL's.");
    public static readonly Option<bool> Follow = Flag("--follow", "Stream new lines, after the last 20 of each pod.", "-f");
    public static readonly Option<bool> Force = Flag("--force", "Do not wait for the rest of the archive; what is not replayed is lost.");
    public static readonly Option<string> Snapshot = Value("--snapshot", "SNAPSHOT", "Restore this DatabaseSnapshot.");
    public static readonly Option<string> ToLsn = Value("--to-lsn", "LSN", "Restore from the archive up to this LSN, such as 0/1A2B3C4.");
    public static readonly Option<string> ToTime = Value(
        "--to-time", "TIME", "Restore from the archive up to '2026-03-01 14:03:00+01' (UTC without a zone) or '10 minutes ago'.");

    public static readonly Option<string> Cluster = Value("--cluster", "NAME", "The cluster, in place of the argument NAME.");

    /// <summary>Those that have an effect on every verb.</summary>
    public static readonly IReadOnlyList<Option> Common = [Namespace, Context, Kubeconfig, CacheDir, Timeout, Help];

    /// <summary>Those that every verb accepts, because scripts may pass them; a verb that has no use for one warns.</summary>
    public static readonly IReadOnlyList<Option> Tolerated = [Superuser, Replica, Storage, Follow, Force, Snapshot, ToTime, ToLsn];

    public static Option<bool> Flag(string name, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, Arity = ArgumentArity.Zero };

    public static Option<string> Value(string name, string placeholder, string description) =>
        new(name) { Description = description, HelpName = placeholder };

    /// <summary>kubectl as the command line asks for it.</summary>
    public static KubectlProgram Kubectl(ParseResult parsed) =>
        new(Last(parsed, Namespace), Last(parsed, Context), Last(parsed, Kubeconfig), Last(parsed, CacheDir));

    /// <summary>The last value of an option; null when it is absent or empty. Safe on a command line with errors.</summary>
    public static string? Last(ParseResult parsed, Option option) =>
        parsed.GetResult(option) is { Tokens: [.., { Value: { Length: > 0 } value }] } ? value : null;

    /// <summary>As in kubectl, the last value wins.</summary>
    private static Option<string> Repeatable(string name, string placeholder, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = placeholder, Arity = ArgumentArity.OneOrMore, CustomParser = LastToken };

    private static string LastToken(ArgumentResult result) => result.Tokens[^1].Value;
}
