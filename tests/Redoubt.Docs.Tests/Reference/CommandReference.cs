using System.CommandLine;
using System.CommandLine.Completions;
using System.Globalization;
using Redoubt.Cli.Shell;
using Redoubt.CommandLine;
using Redoubt.Tools.Commands;
using static Redoubt.Docs.Tests.Reference.MarkdownWriter;

namespace Redoubt.Docs.Tests.Reference;

/// <summary>The commands of <c>./redoubt</c>, from its command tree.</summary>
internal static class CommandReference
{
    /// <summary>An option that so many commands have in the same form is described once.</summary>
    private const int SharedBy = 15;

    private static readonly string[] Header = ["argument or option", "values", "default", "description"];

    public static void Write(MarkdownWriter page)
    {
        var commands = CommandTree.Create(ToolCommands.Create).Walk().Skip(1)
            .Select(command => (Name: command.Path(), Command: command, Rows: Rows(page, command).ToList()))
            .ToList();
        var common = commands.SelectMany(command => command.Rows).GroupBy(Key).Where(same => same.Count() >= SharedBy)
            .ToDictionary(same => same.Key, same => same.First());

        page.Heading(2, "Common options");
        page.Paragraph("Each command below lists which of these it takes.");
        page.Table(Header, common.Values);
        page.Heading(2, "All commands");
        foreach (var (name, command, rows) in commands)
        {
            string summary = $"{CommandHelp.Summary(command)} {(command as Verb)?.Details}".TrimEnd();
            page.Heading(name.Contains(' ', StringComparison.Ordinal) ? 4 : 3, $"redoubt {name}");
            page.Paragraph(page.Describe(name, summary) + (CommandTree.NeedsClone(command) ? " Only in a clone." : ""));
            if (command.Subcommands.Count == 0)
            {
                page.CodeBlock(CommandHelp.Examples(command));
            }

            page.Table(Header, rows.Where(row => !common.ContainsKey(Key(row))));
            if (rows.Where(row => common.ContainsKey(Key(row))).Select(row => row[0].Split(',')[0]).ToList() is [_, ..] shared)
            {
                page.Paragraph($"Common options: {string.Join(", ", shared)}.");
            }
        }
    }

    private static string Key(string[] row) => string.Join('\n', row);

    private static IEnumerable<string[]> Rows(MarkdownWriter page, Command command)
    {
        foreach (var argument in command.Arguments)
        {
            yield return Row(argument, [argument.Name], argument.ValueType, null, argument.Arity.MinimumNumberOfValues > 0);
        }

        foreach (var option in command.Options.Where(option => !option.Hidden))
        {
            object? usual = option.HasDefaultValue && option.ValueType != typeof(bool) ? option.GetDefaultValue() : null;
            yield return Row(option, [option.Name, .. option.Aliases], option.ValueType, usual, option.Required);
        }

        string[] Row(Symbol symbol, string[] names, Type type, object? usual, bool isRequired) =>
        [
            CodeList(names),
            type == typeof(bool) ? "" : CodeList(symbol.GetCompletions(CompletionContext.Empty).Select(value => value.Label)),
            Code(Convert.ToString(usual, CultureInfo.InvariantCulture)),
            (isRequired ? "Required. " : "") + page.Describe($"{command.Name} {symbol.Name}", symbol.Description),
        ];
    }
}
