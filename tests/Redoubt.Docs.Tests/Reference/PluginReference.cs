using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Shell;
using static Redoubt.Docs.Tests.Reference.MarkdownWriter;

namespace Redoubt.Docs.Tests.Reference;

/// <summary>The commands of <c>kubectl redoubt</c>, from its verbs.</summary>
internal static class PluginReference
{
    private static readonly string[] Header = ["option", "description"];

    public static void Write(MarkdownWriter page)
    {
        var plugin = new Plugin();
        var status = (Verb)plugin.Below("status")!;
        page.Heading(2, "Common options");
        page.Table(Header, status.Options.Where(status.Headings.ContainsKey).Select(Row));
        page.Heading(2, "Commands");
        foreach (var verb in plugin.Listings.SelectMany(listing => listing.Command.Walk()).Cast<Verb>())
        {
            page.Heading(2 + verb.Words().Length, $"kubectl redoubt {verb.Path()}");
            page.Paragraph(page.Describe(verb.Name, verb.Description));
            page.CodeBlock([CommandHelp.Usage(verb), .. CommandHelp.Examples(verb)]);
            if (verb.Details.Length > 0)
            {
                page.Paragraph(string.Join('\n', verb.Details.Split('\n').Select(line => page.Describe(verb.Name, line))));
            }

            page.Table(Header, verb.Options.Where(option => !option.Hidden && !verb.Headings.ContainsKey(option)).Select(Row));
            if (verb.Options.FirstOrDefault(option => option.Name == "--timeout") is { } timeout)
            {
                page.Paragraph($"Default `--timeout`: {timeout.GetDefaultValue()}.");
            }
        }

        string[] Row(Option option) =>
            [CodeList([$"{option.Name} {option.HelpName}".TrimEnd(), .. option.Aliases]), page.Describe(option.Name, option.Description)];
    }
}
