using System.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>Parses <c>VERB [NAME] [WORD] [options] [-- ARGS]</c>, and runs the verb or prints its help.</summary>
internal sealed class Grammar
{
    /// <summary>Timers take at most 49 days.</summary>
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromDays(30);

    private readonly Command _root = new("kubectl-redoubt");
    private readonly Argument<string[]> _words = new("words") { Arity = ArgumentArity.ZeroOrMore };

    public Grammar(IReadOnlyList<Verb> verbs)
    {
        Verbs = verbs;
        foreach (var option in Options.Common.Concat(Options.Tolerated))
        {
            option.Recursive = true;
            _root.Add(option);
        }

        foreach (var verb in verbs)
        {
            var command = new Command(verb.Name) { _words };
            foreach (var option in verb.OwnOptions.Except(Options.Tolerated))
            {
                command.Add(option);
            }

            _root.Add(command);
        }
    }

    public IReadOnlyList<Verb> Verbs { get; }

    /// <returns>The verb, if there is one, and the words after it that are neither an option nor its value.</returns>
    public (ParseResult Parsed, Verb? Verb, string[] Words) Parse(IReadOnlyList<string> arguments)
    {
        var parsed = _root.Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        var verb = Verbs.FirstOrDefault(v => v.Name == parsed.CommandResult.Command.Name);
        return (parsed, verb, [.. parsed.GetResult(_words)?.Tokens.Select(t => t.Value) ?? []]);
    }

    public async Task<int> RunAsync(string[] arguments, Signals signals)
    {
        string[] own = [.. arguments.TakeWhile(a => a != "--")];
        string[] passed = [.. arguments.Skip(own.Length + 1)];
        var (parsed, verb, words) = Parse(own is ["help", .. var topic] ? [.. topic, "--help"] : own);
        if (verb is null && parsed.UnmatchedTokens is [var unknown, ..])
        {
            string kind = unknown.StartsWith('-') ? "option" : "command";
            throw PluginException.Usage($"There is no {kind} {unknown}; see kubectl redoubt --help");
        }

        if (verb is null || parsed.GetResult(Options.Help) is { Implicit: false })
        {
            Console.Write(verb is null ? Help.Overview(Verbs) : Help.Of(verb));
            return 0;
        }

        if (Mistake(own, parsed, verb, words) is { } mistake)
        {
            throw PluginException.Usage($"{UriArgument.Redact(mistake)}; see kubectl redoubt {verb.Name} --help");
        }

        using var invocation = new Invocation(parsed, Timeout(parsed, verb), signals)
        {
            Name = words is [{ Length: > 0 } name, ..] ? name : null,
            SecondWord = words is [_, { Length: > 0 } second] ? second : null,
            Words = words,
            Passed = passed,
        };
        WarnOfUnused(invocation, verb);
        return await verb.RunAsync(invocation);
    }

    private static string? Mistake(string[] arguments, ParseResult parsed, Verb verb, string[] words)
    {
        // The parser would read --force=false as --force and a word.
        var flags = Options.Tolerated.Concat(verb.OwnOptions).OfType<Option<bool>>().SelectMany(o => o.Aliases.Append(o.Name));
        if (flags.FirstOrDefault(flag => arguments.Any(a => a != flag && a.Split('=', ':')[0] == flag)) is { } valued)
        {
            return $"{valued} takes no value";
        }

        if (words.FirstOrDefault(w => w.StartsWith('-')) is { } unknown)
        {
            return $"There is no option {unknown} for {verb.Name}";
        }

        return parsed.Errors is [var error, ..] ? error.Message.TrimEnd('.')
            : words.Length > verb.MostWords ? $"Too many arguments after {verb.Name}"
            : null;
    }

    private static void WarnOfUnused(Invocation invocation, Verb verb)
    {
        List<string> unused = [.. Options.Tolerated.Except(verb.OwnOptions).Where(invocation.Has).Select(o => o.Name)];
        if (verb.SecondWord is null && invocation.SecondWord is { } word)
        {
            unused.Add(UriArgument.Redact($"'{word}'"));
        }

        if (!verb.PassesArguments && invocation.Passed.Count > 0)
        {
            unused.Add("What follows --");
        }

        unused.ForEach(what => Console.Error.WriteLine($"{what} has no effect on {verb.Name}; see kubectl redoubt {verb.Name} --help"));
    }

    private static TimeSpan Timeout(ParseResult parsed, Verb verb)
    {
        if (parsed.GetValue(Options.Timeout) is not { } text)
        {
            return verb.DefaultTimeout;
        }

        try
        {
            var timeout = Duration.Parse(text).Length;
            return timeout > TimeSpan.Zero && timeout <= LongestTimeout
                ? timeout
                : throw new FormatException("It must be more than zero and at most 30 days; write for example 10m.");
        }
        catch (FormatException e)
        {
            throw PluginException.Usage($"--timeout: {e.Message}");
        }
    }
}
