using System.CommandLine;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>The help texts. System.CommandLine's own would name the program by its file, not as it is typed.</summary>
internal static class Help
{
    public static string Overview(IReadOnlyList<Verb> verbs) => $"""
        Manage Redoubt's PostgreSQL clusters on Kubernetes.

        Usage: kubectl redoubt COMMAND [NAME] [options]

        Commands:
        {Table.Format([.. verbs.Select(v => new[] { v.Name, v.Summary })], "  ")}

        Options:
        {Table.Format([.. Options.Common.Select(o => Row(o, ""))], "  ")}

        NAME may be left out when the namespace has one cluster. kubectl redoubt COMMAND --help describes a command.
        kubectl redoubt --version prints the version of the plugin.

        Example: kubectl redoubt psql demo -- -c 'SELECT version()'

        """;

    public static string Of(Verb verb)
    {
        string timeout = $" Default: {(int)verb.DefaultTimeout.TotalMinutes}m.";
        var options = verb.OwnOptions.Concat(Options.Common).Select(o => Row(o, verb.Describe(o) + (o == Options.Timeout ? timeout : "")));
        return $"""
            {verb.Summary}

            {verb.Details}

            Usage: {Usage(verb)}

            Options:
            {Table.Format([.. options], "  ")}

            {string.Join('\n', verb.Examples.Select(e => $"Example: kubectl redoubt {e}"))}

            """;
    }

    public static string Usage(Verb verb)
    {
        string first = verb.Actions.Count > 0 ? string.Join('|', verb.Actions) : "[NAME]";
        string words = verb.Syntax ?? $"{first}{(verb.SecondWord is { } word ? $" [{word}]" : "")}";
        string syntax = $"{words} [options]{(verb.PassesArguments ? " [-- ARGS]" : "")}";
        return $"kubectl redoubt {verb.Name} {syntax}";
    }

    private static string[] Row(Option option, string text) =>
        [$"{string.Join(", ", option.Aliases.Append(option.Name))} {option.HelpName}", text];
}
