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
            page.Heading(3, $"kubectl redoubt {verb.Name}");
            page.Paragraph(page.Describe(verb.Name, verb.Summary));
            page.CodeBlock([Help.Usage(verb), .. verb.Examples.Select(example => $"kubectl redoubt {example}")]);
            page.Paragraph(string.Join('\n', verb.Details.Split('\n').Select(line => page.Describe(verb.Name, line))));
            page.Table(Header, verb.OwnOptions.Select(option => Row(option, verb.Describe(option))));
            page.Paragraph($"Default `--timeout`: {(int)verb.DefaultTimeout.TotalMinutes}m.");
        }

        string[] Row(Option option, string? description) =>
            [CodeList([$"{option.Name} {option.HelpName}".TrimEnd(), .. option.Aliases]), page.Describe(option.Name, description)];
    }
}
