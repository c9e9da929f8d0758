using System.CommandLine;
using System.CommandLine.Invocation;

namespace Redoubt.CommandLine;

/// <summary>Builds the text that <c>--help</c> prints.</summary>
internal sealed class CommandHelp : SynchronousCommandLineAction
{
    private const int LongestChoices = 16;

    /// <summary>A command that is not a <see cref="Verb"/> has its examples in its description, each after this mark.</summary>
    private const string ExampleMark = "\n\nExample: ";

    public override bool ClearsParseErrors => true;

    public static string Of(Command command)
    {
        var program = command.Program();
        if (command == program)
        {
            return Overview(program);
        }

        (string Heading, string Label, string Text)[] rows =
        [
            .. command.Subcommands.Where(c => !c.Hidden).Select(c => ("Commands", c.Name, Summary(c).Split(". ")[0].TrimEnd('.'))),
            .. command.Arguments.Select(argument => ("Arguments", argument.Name, WithChoices(argument, ""))),
            .. command.Options.Where(option => !option.Hidden).Select(option => Row(command, option)),
        ];
        return new HelpPage()
            .Paragraph(program.AsTyped(Summary(command)))
            .Paragraph(program.AsTyped((command as Verb)?.Details.ReplaceLineEndings(" ") ?? ""))
            .Paragraph($"Usage: {Usage(command)}")
            .Sections([.. rows.Select(row => row with { Text = program.AsTyped(row.Text) })])
            .Examples(Examples(command))
            .ToString();
    }

    public static string Summary(Command command) => (command.Description ?? "").Split(ExampleMark)[0];

    public static IEnumerable<string> Examples(Command command) => command is Verb verb
        ? verb.Examples.Select(example => $"{verb.Program().TypedName} {verb.Path()} {example}".TrimEnd())
        : (command.Description ?? "").Split(ExampleMark)[1..].Select(command.Program().AsTyped);

    public static string Usage(Command command)
    {
        string?[] words =
        [
            command.Program().TypedName,
            command.Path(),
            command.Offered().Any() ? "COMMAND" : null,
            command.Program().TakesClusterName(command) ? "[NAME]" : null,
            .. command.Arguments.Select(argument => argument.Arity.MinimumNumberOfValues > 0 ? argument.Name : $"[{argument.Name}]"),
            .. command.Options.Where(option => option.Required).Select(option => $"{option.Name} {Placeholder(option)}"),
            command.Options.Count + command.Subcommands.Count > 0 ? "[options]" : null,
        ];
        return string.Join(' ', words.OfType<string>());
    }

    public override int Invoke(ParseResult parseResult)
    {
        parseResult.InvocationConfiguration.Output.Write(Of(parseResult.CommandResult.Command));
        return 0;
    }

    private static string Overview(CommandProgram program) => new HelpPage()
        .Paragraph($"{program.Description}\nUsage: {program.TypedName} COMMAND [options] | help [COMMAND] | version")
        .Sections([.. program.Listings.Where(each => !each.Command.Hidden).Select(each => (each.Topic, each.Command.Name, each.Brief))])
        .Examples([$"{program.TypedName} {program.Example}"])
        .ToString();

    private static string Placeholder(Option option) => option switch
    {
        Option<bool> => "",
        { HelpName: { } name } => name,
        _ when string.Join('|', option.Choices()) is { Length: > 0 and <= LongestChoices } choices =>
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

    private static (string, string, string) Row(Command command, Option option)
    {
        string text = WithChoices(option, Placeholder(option));
        if (option is { HasDefaultValue: true } and not Option<bool> && option.GetDefaultValue() is string or ValueType)
        {
            text = $"{text.TrimEnd('.')} (default: {option.GetDefaultValue()}).";
        }

        return ((command as Verb)?.Headings.GetValueOrDefault(option) ?? "Options", HelpPage.Label(option, Placeholder(option)), text);
    }

    /// <summary>Returns the description, followed by the possible values unless it or the placeholder already names them all.</summary>
    private static string WithChoices(Symbol symbol, string placeholder) =>
        symbol.Choices().All($"{placeholder} {symbol.Description}".Contains)
            ? symbol.Description ?? ""
            : $"{symbol.Description} One of {string.Join(", ", symbol.Choices())}.";
}
