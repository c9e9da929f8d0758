using System.CommandLine;
using Redoubt.CommandLine;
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

        // A flag must not take the next word, which may be the name true or false.
        foreach (var flag in _root.Subcommands.Prepend(_root).SelectMany(command => command.Options).OfType<Option<bool>>())
        {
            flag.Arity = ArgumentArity.Zero;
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

    /// <summary>Parses a line without what follows <c>--</c>. The verb is null when the line asks for the overview.</summary>
    /// <exception cref="PluginException">Wrong usage.</exception>
    public (ParseResult Parsed, Verb? Verb, string[] Words) Read(string[] line)
    {
        line = line switch
        {
            ["help" or "version", "help" or "version" or "--help" or "-h"] => [],
            ["help", .. var topic] => [.. topic, "--help"],
            _ => LocalSpelling.Translate(line),
        };
        var (parsed, verb, words) = Parse(line);
        if (parsed.UnmatchedTokens is [var unknown, ..] && (verb is null || unknown is [not '-', ..]))
        {
            string error = unknown switch
            {
                "version" or "--version" or "help" => $"{unknown} must stand alone",
                ['-', ..] => Typo.NoOption(unknown, "", Options.Common),
                _ => LocalSpelling.Advice(unknown) ?? Typo.NoCommand(unknown, "", [.. Verbs.Select(v => v.Name), "help", "version"]),
            };
            throw PluginException.Usage($"{error}; see kubectl redoubt --help");
        }

        if (verb is not null && !AsksForHelp(parsed) && Mistake(line, parsed, verb, words) is { } mistake)
        {
            string sentence = string.Join(' ', UriArgument.Redact(mistake).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
            throw PluginException.Usage($"{sentence}; see kubectl redoubt {PathOf(verb, words)} --help");
        }

        return (parsed, verb, words);
    }

    public async Task<int> RunAsync(string[] arguments, Signals signals)
    {
        if (arguments is ["version" or "--version"])
        {
            Console.WriteLine(ProductVersion.Current);
            return 0;
        }

        string[] own = [.. arguments.TakeWhile(a => a != "--")];
        string[] passed = [.. arguments.Skip(own.Length + 1)];
        var (parsed, verb, words) = Read(own);
        if (verb is null || AsksForHelp(parsed))
        {
            Console.Write(verb is null ? Help.Of(Verbs) : Help.Of(verb, verb.FindAction(words.FirstOrDefault())));
            return 0;
        }

        using var invocation = new Invocation(parsed, Timeout(parsed, verb, words), signals)
        {
            Name = words is [{ Length: > 0 } name, ..] ? name : null,
            SecondWord = words is [_, { Length: > 0 } second] ? second : null,
            Words = words,
            Passed = passed,
        };
        Advice.Selected = invocation.Kubectl;
        CheckUnused(invocation, verb, hasEmptyWord: own.Any(word => word.Length == 0));
        return await verb.RunAsync(invocation);
    }

    private static bool AsksForHelp(ParseResult parsed) => parsed.GetResult(Options.Help) is { Implicit: false };

    private static string PathOf(Verb verb, string[] words) => $"{verb.Name} {verb.FindAction(words.FirstOrDefault())?.Name}".TrimEnd();

    private static string? Mistake(string[] arguments, ParseResult parsed, Verb verb, string[] words)
    {
        // The parser would read --force=false as --force and a word.
        var flags = Options.Tolerated.Concat(verb.OwnOptions).OfType<Option<bool>>().SelectMany(o => o.Aliases.Append(o.Name));
        if (flags.FirstOrDefault(flag => arguments.Any(a => a != flag && a.Split('=', ':')[0] == flag)) is { } valued)
        {
            return $"{valued} takes no value";
        }

        var action = verb.FindAction(words.FirstOrDefault()) ?? verb.DefaultAction;
        if (action is null && verb.Actions.Count > 0)
        {
            string[] names = [.. verb.Actions.Select(a => a.Name)];
            string word = words.FirstOrDefault() ?? "";
            return LocalSpelling.Advice($"{verb.Name} {word}")
                ?? $"Write one of {string.Join(", ", names)} after {verb.Name}{Typo.Suggestion(word, names)}";
        }

        var allowed = action?.Options ?? verb.OwnOptions;
        var foreign = verb.OwnOptions.Except(allowed).Where(o => parsed.GetResult(o) is { Implicit: false }).Select(o => o.Name);
        if (words.Where(w => w.StartsWith('-')).Concat(foreign).FirstOrDefault() is { } unknown)
        {
            return Typo.NoOption(unknown, PathOf(verb, words), allowed.Concat(Options.Common));
        }

        return parsed.Errors is [var error, ..] ? error.Message.TrimEnd('.')
            : words.Length > verb.MostWords ? $"Too many arguments after {verb.Name}"
            : null;
    }

    private static void CheckUnused(Invocation invocation, Verb verb, bool hasEmptyWord)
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

        // A shell variable that is not set would select the default namespace, or its only cluster.
        bool isStrict = verb.IsStrict(verb.FindAction(invocation.Name)?.Name);
        if (isStrict && hasEmptyWord)
        {
            unused.Add("An empty argument");
        }

        if (isStrict && unused.Find(what => what != Options.Force.Name) is { } ignored)
        {
            throw PluginException.Usage($"{ignored} would have no effect, so nothing is done; see kubectl redoubt {verb.Name} --help");
        }

        unused.ForEach(what => Console.Error.WriteLine($"{what} has no effect on {verb.Name}; see kubectl redoubt {verb.Name} --help"));
    }

    private static TimeSpan Timeout(ParseResult parsed, Verb verb, string[] words)
    {
        if (parsed.GetValue(Options.Timeout) is not { } text)
        {
            return verb.FindAction(words.FirstOrDefault())?.Timeout ?? verb.DefaultTimeout;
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
