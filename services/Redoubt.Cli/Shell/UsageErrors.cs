using System.CommandLine;
using System.CommandLine.Parsing;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Values;
using Redoubt.Local;

namespace Redoubt.Cli.Shell;

/// <summary>The checks that every line passes before a command sees it.</summary>
internal static class UsageErrors
{
    /// <summary>PATH_MAX: no name, path or URL is longer.</summary>
    private const int LongestValue = 4096;

    /// <exception cref="CliException">Something is wrong with the line.</exception>
    public static void Check(ParseResult parsed)
    {
        // The parser skips an unknown word, and so takes "brnach list" for the command list.
        var known = parsed.Tokens.TakeWhile(token => token.Type == TokenType.Command).ToList();
        var parent = known.Aggregate(parsed.RootCommandResult.Command, (at, token) => at.Subcommands.First(c => c.Name == token.Value));
        if (parent.Subcommands.Count > 0 && (parsed.Errors.Count > 0 || parent is RootCommand)
            && parsed.Tokens.ElementAtOrDefault(known.Count) is { Type: TokenType.Argument, Value: [not '-', ..] word })
        {
            throw NoCommand(word, parent);
        }

        if (Mistake(parsed) is { } error)
        {
            throw Refusal(error, parsed.CommandResult.Command);
        }
    }

    public static CliException NoCommand(string word, Command parent) =>
        Refusal(Typo.NoCommand(word, CommandTree.PathOf(parent), Offered(parent)), parent);

    private static string? Mistake(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (parsed.Action is CommandHelp)
        {
            return null;
        }

        if (parsed.Errors.Count > 0 && command is { Subcommands.Count: > 0 } and not RootCommand)
        {
            return $"Write one of {string.Join(", ", Offered(command))} after {command.Name}";
        }

        return UnknownOption(parsed) ?? FirstError(parsed)
            ?? parsed.CommandResult.Children.Select(UnusableValue).FirstOrDefault(error => error is not null);
    }

    /// <summary>The error on one line, without a password, and with the way to the command's help.</summary>
    private static CliException Refusal(string error, Command command)
    {
        string text = $"{UriArgument.Redact(error).TrimEnd('.')}. See ./redoubt {CommandTree.PathOf(command)} --help";
        return new(string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)), CliException.WrongUsage);
    }

    private static IEnumerable<string> Offered(Command parent) => parent.Subcommands.Where(c => !c.Hidden).Select(c => c.Name);

    private static string? UnknownOption(ParseResult parsed)
    {
        // The parser gives an unknown option to an argument that is still free. After --, it is meant for that argument.
        var taken = parsed.CommandResult.Children.OfType<ArgumentResult>()
            .Where(result => result.Argument.Arity.MaximumNumberOfValues == 1 && parsed.Tokens.All(t => t.Type != TokenType.DoubleDash))
            .SelectMany(result => result.Tokens.Select(token => token.Value))
            .Where(word => word is ['-', '-', ..]);
        var command = parsed.CommandResult.Command;
        if (taken.Concat(parsed.UnmatchedTokens).FirstOrDefault(word => word is ['-', _, ..]) is not { } unknown)
        {
            return null;
        }

        return command.Options.Any(option => option.Name == unknown || option.Aliases.Contains(unknown))
            ? $"{unknown} is misplaced; write it after the command, and before any '--'"
            : Typo.NoOption(unknown, CommandTree.PathOf(command), command.Options);
    }

    private static string? FirstError(ParseResult parsed)
    {
        if (parsed.Errors.Count == 0)
        {
            return null;
        }

        // A word that fits nowhere says more than what is missing because of it.
        var error = parsed.Errors.FirstOrDefault(e => parsed.UnmatchedTokens.Any(t => e.Message.Contains(t, StringComparison.Ordinal)))
            ?? parsed.Errors[0];

        // "Cannot parse argument 'x' for option '--port' as expected type 'System.Int32'": the type is ours, not the caller's.
        return error.Message.Split(" as expected type ")[0];
    }

    /// <summary>An empty value is an unset shell variable more often than not, and must not pass for the default.</summary>
    private static string? UnusableValue(SymbolResult result)
    {
        string? name = result switch
        {
            OptionResult { Option.Name: not "--filter" } option => option.Option.Name,
            ArgumentResult { Argument.Arity.MaximumNumberOfValues: 1 } argument => argument.Argument.Name,
            _ => null,
        };
        return name is null ? null : result.Tokens.Select(token => token.Value switch
        {
            "" => $"{name} is empty; give it a value.",
            { Length: > LongestValue } => $"{name} {UserText.Quote(token.Value)} is too long; use at most {LongestValue} characters.",
            var text when text.Any(char.IsControl) => $"{name} {UserText.Quote(text)} has a control character; remove it.",
            _ => null,
        }).FirstOrDefault(error => error is not null);
    }
}
