using System.CommandLine;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Verbs;
using static Redoubt.Docs.Tests.Reference.MarkdownWriter;

namespace Redoubt.Docs.Tests.Reference;

/// <summary>The commands of <c>kubectl redoubt</c>, from its verbs.</summary>
internal static class PluginReference
{
    private static readonly string[] Header = ["option", "description"];

    public static void Write(MarkdownWriter page)
    {
        page.Heading(2, "Common options");
        page.Table(Header, Options.Common.Select(option => Row(option, option.Description)));
        page.Heading(2, "Commands");
        foreach (var verb in AllVerbs.Create())
        {
            foreach (var action in verb.Actions.Prepend(null))
            {
                page.Heading(action is null ? 3 : 4, $"kubectl redoubt {verb.Name} {action?.Name}".TrimEnd());
                page.Paragraph(page.Describe(verb.Name, Help.Summary(verb, action)));
                page.CodeBlock([Help.Usage(verb, action), .. Help.Examples(verb, action)]);
                if ((action?.Details ?? verb.Details) is [_, ..] details)
                {
                    page.Paragraph(string.Join('\n', details.Split('\n').Select(line => page.Describe(verb.Name, line))));
                }

                page.Table(Header, Help.OptionsOf(verb, action).Select(option => Row(option, verb.Describe(option))));
                if ((action is null ? verb.DefaultTimeout : action.Timeout) is { } timeout)
                {
                    page.Paragraph($"Default `--timeout`: {(int)timeout.TotalMinutes}m.");
                }
            }
        }

        string[] Row(Option option, string? description) =>
            [CodeList([$"{option.Name} {option.HelpName}".TrimEnd(), .. option.Aliases]), page.Describe(option.Name, description)];
    }
}
