using System.CommandLine;
using Redoubt.CommandLine;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>The pages of help.</summary>
internal static class Help
{
    private const string Program = "kubectl redoubt";

    public static string Of(IReadOnlyList<Verb> verbs) => Overview.Of(
        Program, "Manage Redoubt's PostgreSQL clusters on Kubernetes.", verbs.Select(v => v.Name), "psql shop -- -c 'SELECT version()'");

    /// <summary>Of the verb itself when the action is null.</summary>
    public static string Of(Verb verb, VerbAction? action)
    {
        string timeout = $" Default: {(int)(action?.Timeout ?? verb.DefaultTimeout).TotalMinutes}m.";
        (string, string, string)[] rows =
        [
            .. (action is null ? verb.Actions : []).Select(a => ("Commands", a.Name, Summary(verb, a).Split(". ")[0].TrimEnd('.'))),
            .. OptionsOf(verb, action).Select(o => ("Options", HelpPage.Label(o, o.HelpName), verb.Describe(o))),
            .. Options.Common.Select(
                o => ("Common options", HelpPage.Label(o, o.HelpName), o.Description + (o == Options.Timeout ? timeout : ""))),
        ];
        return new HelpPage().Paragraph(Summary(verb, action)).Paragraph((action?.Details ?? verb.Details).ReplaceLineEndings(" "))
            .Paragraph($"Usage: {Usage(verb, action)}").Sections(rows).Examples(Examples(verb, action)).ToString();
    }

    public static string Summary(Verb verb, VerbAction? action) =>
        action is null ? verb.Summary : SharedVerbs.Summary($"{verb.Name} {action.Name}");

    public static IReadOnlyList<Option> OptionsOf(Verb verb, VerbAction? action) =>
        action?.Options ?? (verb.Actions.Count > 0 ? [] : verb.OwnOptions);

    public static IEnumerable<string> Examples(Verb verb, VerbAction? action) =>
        (action is null ? verb.Examples : [$"{verb.Name} {action.Name} {action.Example}"]).Select(example => $"{Program} {example}");

    public static string Usage(Verb verb, VerbAction? action)
    {
        string words = verb switch
        {
            _ when action is not null => $"{action.Name} {action.Syntax}",
            { Actions.Count: > 0 } => "COMMAND",
            { Syntax: { } syntax } => syntax,
            { SecondWord: { } word } => $"[NAME] [{word}]",
            _ => "[NAME]",
        };
        return $"{Program} {$"{verb.Name} {words}".TrimEnd()} [options]{(verb.PassesArguments ? " [-- ARGS]" : "")}";
    }
}
