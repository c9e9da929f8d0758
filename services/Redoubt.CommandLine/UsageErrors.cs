using System.CommandLine;
using System.CommandLine.Parsing;
using Redoubt.Control.Imports;
using Redoubt.Control.Values;

namespace Redoubt.CommandLine;

/// <summary>Checks every command line before its command runs.</summary>
internal static class UsageErrors
{
    /// <summary>PATH_MAX: no name, path or URL is longer.</summary>
    private const int LongestValue = 4096;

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

    public static CliException NoCommand(string word, Command parent)
    {
        string? instead = parent.Program().InPlaceOf($"{parent.Path()} {word}".TrimStart());
        return Refusal(instead ?? Typo.NoCommand(word, parent.Path(), parent.Offered()), parent);
    }

    /// <summary>Builds a usage error that points to the command's help. The message is put on one line, and passwords are hidden.</summary>
    public static CliException Refusal(string error, Command command)
    {
        string[] words = UriArgument.Redact(error).TrimEnd('.').Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return CliException.Usage(string.Join(' ', words), $"see {command.Program().TypedName} {$"{command.Path()} --help".TrimStart()}");
    }

    /// <summary>Turns a positional cluster name into <c>--name</c>, unless the line already has that option.</summary>
    /// <exception cref="CliException">The line names another cluster.</exception>
    public static string[] WithCluster(string[] before, string cluster, string[] after)
    {
        string[] words = [.. before.Concat(after).SelectMany(word => word.Split('=', 2))];
        return words.SkipWhile(word => word is not ("--name" or "--cluster")).ElementAtOrDefault(1) switch
        {
            null => [.. before, "--name", cluster, .. after],
            var given when given == cluster => [.. before, .. after],
            _ => throw CliException.Usage($"The argument {UriArgument.Redact(cluster)} and --name name different clusters", "give one."),
        };
    }

    private static string? Mistake(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (parsed.Action is CommandHelp)
        {
            return null;
        }

        if (parsed.Errors.Count > 0 && command is { Subcommands.Count: > 0 } and not RootCommand)
        {
            return $"Write one of {string.Join(", ", command.Offered())} after {command.Name}";
        }

        return UnknownOption(parsed) ?? FirstError(parsed)
            ?? parsed.CommandResult.Children.Select(UnusableValue).FirstOrDefault(error => error is not null);
    }

    private static string? UnknownOption(ParseResult parsed)
    {
        // The parser gives an unknown option to an argument that is still free. After --, it is meant for that argument.
        var taken = parsed.CommandResult.Children.OfType<ArgumentResult>()
            .Where(result => result.Argument.Arity.MaximumNumberOfValues == 1 && parsed.Tokens.All(t => t.Type != TokenType.DoubleDash))
            .SelectMany(result => result.Tokens.Select(token => token.Value));
        var command = parsed.CommandResult.Command;
        if (taken.Concat(parsed.UnmatchedTokens).FirstOrDefault(word => word is ['-', _, ..]) is not { } unknown)
        {
            return null;
        }

        return command.Options.Any(option => option.Names().Contains(unknown))
            ? $"{unknown} is misplaced; write it after the command, and before any '--'"
            : Typo.NoOption(unknown, command);
    }

    private static string? FirstError(ParseResult parsed)
    {
        if (parsed.Errors.Count == 0)
        {
            return null;
        }

        // An unmatched word is a better error than the argument that is missing because of it.
        var error = parsed.Errors.FirstOrDefault(e => parsed.UnmatchedTokens.Any(t => e.Message.Contains(t, StringComparison.Ordinal)))
            ?? parsed.Errors[0];

        if (error.SymbolResult is ArgumentResult { Tokens: [], Parent: CommandResult } missing)
        {
            return $"{missing.Argument.Name} is missing";
        }

        // "Cannot parse argument 'x' for option '--port' as expected type 'System.Int32'": the type is ours, not the caller's.
        return error.Message.Split(" as expected type ")[0];
    }

    /// <summary>An empty value is usually an unset shell variable, so it must not be taken for the default.</summary>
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
