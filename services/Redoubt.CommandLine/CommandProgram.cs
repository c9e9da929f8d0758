using System.CommandLine;
using System.CommandLine.Help;
using System.Text.RegularExpressions;

namespace Redoubt.CommandLine;

/// <summary>
/// The root of the command tree. It normalizes, parses, checks and runs a command line, and reports every failure. <c>redoubt</c> and
/// <c>kubectl redoubt</c> derive from it.
/// </summary>
internal abstract partial class CommandProgram : RootCommand
{
    protected CommandProgram(string typedName, string purpose, string example, IEnumerable<Listing> listings)
        : base(purpose)
    {
        TypedName = typedName;
        Example = example;
        Listings = [.. listings.OrderBy(listing => Array.IndexOf(Listing.Topics, listing.Topic))];
        Array.ForEach([.. Listings.Select(listing => listing.Command), HelpCommands.Help(), HelpCommands.Version()], Add);
        Options.OfType<HelpOption>().Single().Action = new CommandHelp();
    }

    /// <summary>The program's name as the user types it, such as <c>kubectl redoubt</c>.</summary>
    public string TypedName { get; }

    /// <summary>The example on the first page of help, without the program's name.</summary>
    public string Example { get; }

    public IReadOnlyList<Listing> Listings { get; }

    /// <returns>The exit status.</returns>
    public async Task<int> RunAsync(string[] arguments)
    {
        var output = Console.Out;
        AppDomain.CurrentDomain.UnhandledException += (_, e) => Environment.Exit(Fail((Exception)e.ExceptionObject));
        try
        {
            return await ExecuteAsync(arguments, new InvocationConfiguration { Output = output, EnableDefaultExceptionHandler = false });
        }
        catch (Exception e)
        {
            return Fail(e);
        }

        int Fail(Exception exception)
        {
            var failure = EarliestPointAdvice.AddTo(Failure.Of(exception), TypedName, arguments);
            Console.Error.WriteLine(Failure.Sentence(failure));
            if (AsksForJson(arguments))
            {
                output.WriteLine(Failure.Json(failure, AsTyped));
            }

            return failure.ExitCode;
        }
    }

    /// <summary>Normalizes, parses and checks a command line as the user has written it.</summary>
    public ParseResult Accept(IReadOnlyList<string> arguments)
    {
        var parsed = Read(arguments.Count == 0 ? ["--help"] : Translate([.. arguments]));
        RequireAvailable(parsed.CommandResult.Command);
        UsageErrors.Check(parsed);
        return parsed;
    }

    /// <summary>Parses a normalized command line, and leaves its errors in the result. A leading @ names no response file.</summary>
    public ParseResult Read(string[] line) => Parse(line, new ParserConfiguration { ResponseFileTokenReplacer = null });

    public abstract Call Begin(ParseResult parsed, CancellationToken cancellation);

    /// <summary>Whether the cluster may be written as an argument of the command, in place of <c>--name</c>.</summary>
    public abstract bool TakesClusterName(Command command);

    public virtual string AsTyped(string text) => text;

    /// <summary>Advice for a user who typed a command that only the other of the two programs has; null for any other words.</summary>
    public virtual string? InPlaceOf(string path) => null;

    /// <exception cref="CliException">The command is in the tree, but cannot run here.</exception>
    public virtual void RequireAvailable(Command command)
    {
    }

    /// <summary>Normalizes a command line: <c>status shop</c> becomes <c>status --name shop</c>.</summary>
    protected abstract string[] Translate(string[] line);

    protected virtual Task<int> ExecuteAsync(string[] arguments, InvocationConfiguration configuration)
    {
        var parsed = Accept(arguments);
        if (parsed.CommandResult.Command is Verb && AsksForJson(arguments))
        {
            // A verb prints its document through its Call. Whatever else it prints is progress.
            Console.SetOut(Console.Error);
        }

        return parsed.InvokeAsync(configuration);
    }

    /// <summary>Looks at the raw words, so that a line which does not parse gets its error as JSON too.</summary>
    private static bool AsksForJson(string[] arguments) =>
        JsonOption().IsMatch(string.Join('\0', arguments.TakeWhile(word => word != "--")));

    [GeneratedRegex(@"(^|\0)(-o[\0=:]?|--output[\0=:])json(\0|\z)")]
    private static partial Regex JsonOption();
}
