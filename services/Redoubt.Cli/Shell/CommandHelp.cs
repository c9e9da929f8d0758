using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Invocation;
using Redoubt.Cli.Commands;
using Redoubt.CommandLine;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Shell;

/// <summary>What <c>--help</c> prints.</summary>
internal sealed class CommandHelp(bool isInstalled) : SynchronousCommandLineAction
{
    private const int LongestChoices = 16;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        parseResult.InvocationConfiguration.Output.Write(Of(parseResult.CommandResult.Command));
        return 0;
    }

    public string Of(Command command)
    {
        string program = isInstalled ? "redoubt" : "./redoubt";
        var below = command.Subcommands.Where(c => !c.Hidden).ToList();
        if (command is RootCommand)
        {
            return Overview.Of(program, command.Description!, below.Select(c => c.Name), "up");
        }

        string[] parts = TextOf(command).Split("\n\nExample: ");
        string?[] usage =
        [
            program,
            CommandTree.PathOf(command),
            below.Count > 0 ? "COMMAND" : null,
            PluginSpelling.TakesClusterName(command) ? "[NAME]" : null,
            .. command.Arguments.Select(argument => argument.Arity.MinimumNumberOfValues > 0 ? argument.Name : $"[{argument.Name}]"),
            .. command.Options.Where(option => option.Required).Select(option => $"{option.Name} {Placeholder(option)}"),
            command.Options.Count + below.Count > 0 ? "[options]" : null,
        ];
        (string, string, string)[] rows =
        [
            .. below.Select(c => ("Commands", c.Name, TextOf(c).Split('\n')[0].Split(". ")[0].TrimEnd('.'))),
            .. command.Arguments.Select(argument => ("Arguments", argument.Name, WithChoices(argument, ""))),
            .. command.Options.Where(option => !option.Hidden).Select(option => Row(command, option)),
        ];
        return new HelpPage().Paragraph(parts[0]).Paragraph($"Usage: {string.Join(' ', usage.OfType<string>())}")
            .Sections(rows).Examples(parts[1..]).ToString();
    }

    private static string[] Choices(Symbol symbol) =>
        symbol is Option<bool> ? [] : [.. symbol.GetCompletions(CompletionContext.Empty).Select(choice => choice.Label)];

    private static string Placeholder(Option option) => option switch
    {
        Option<bool> => "",
        { HelpName: { } name } => name,
        _ when string.Join('|', Choices(option)) is { Length: > 0 and <= LongestChoices } choices =>
            option.Arity.MinimumNumberOfValues == 0 ? $"[{choices}]" : choices,
        { Name: "--archive-retention" or "--budget" or "--zone-delay" } => "TIME",
        { Name: "--out" or "--dump" } => "DIR",
        { Name: "--from" or "--to" } => "URL",
        { Name: "--archive-key" or "--restore-key" } => "FILE",
        { Name: "--as-of" } => "POINT",
        { Name: "--decimal-handling" } => "MODE",
        { Name: "--postgres" } => "MAJOR",
        { Name: "--port" } => "PORT",
        _ when option.ValueType.IsValueType => "N",
        _ => option.Name.Split('-')[^1].ToUpperInvariant(),
    };

    private (string, string, string) Row(Command command, Option option)
    {
        string text = WithChoices(option, Placeholder(option));
        if (option is { HasDefaultValue: true } and not Option<bool> && option.GetDefaultValue() is string or ValueType)
        {
            text = $"{text.TrimEnd('.')} (default: {option.GetDefaultValue()}).";
        }

        return ((command as SectionedCommand)?.Headings[option] ?? "Options", HelpPage.Label(option, Placeholder(option)), text);
    }

    /// <summary>Adds the possible values, unless the description or the placeholder has them all.</summary>
    private string WithChoices(Symbol symbol, string placeholder) =>
        Choices(symbol).All($"{placeholder} {symbol.Description}".Contains)
            ? TextOf(symbol)
            : $"{TextOf(symbol)} One of {string.Join(", ", Choices(symbol))}.";

    private string TextOf(Symbol symbol) => isInstalled ? CommandName.AsInstalled(symbol.Description ?? "") : symbol.Description ?? "";
}
