using System.CommandLine;

namespace Redoubt.CommandLine;

/// <summary>One invocation of a verb: its parsed command line and its output. Each program adds access to clusters in a subclass.</summary>
internal abstract class Call(ParseResult parsed, CancellationToken cancellation) : IAsyncDisposable
{
    public ParseResult Parsed => parsed;

    /// <summary>Cancelled by a signal.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>Standard output. Under <c>-o json</c>, <see cref="Console.Out"/> goes to standard error, as it shows progress.</summary>
    public TextWriter Output => parsed.InvocationConfiguration.Output;

    public bool IsJson => Last("--output") == "json";

    public bool Has(Option option) => parsed.IsGiven(option);

    public T? Value<T>(Option<T> option) => parsed.GetValue(option);

    public T? Value<T>(Argument<T> argument) => parsed.GetValue(argument);

    /// <summary>The last value of the named option, or null. It also works on a command line that has errors.</summary>
    public string? Last(string name)
    {
        var option = parsed.CommandResult.Command.Options.FirstOrDefault(option => option.Name == name);
        return option is not null && parsed.GetResult(option) is { Tokens: [.., { Value: [_, ..] value }] } ? value : null;
    }

    /// <exception cref="CliException">The report's failure, after the report is printed.</exception>
    public void Print(Report report)
    {
        if (!IsJson)
        {
            Array.ForEach(report.Lines, Output.WriteLine);
        }
        else if (report.Failure is null)
        {
            Output.WriteLine(ToJson(report.Document));
        }
        else
        {
            // Standard output must have only one JSON document, so the report is printed as a part of the error's document.
            report.Failure.Report = ToJson(report.Document);
        }

        if (report.Failure is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>A command line for the user to copy, which runs a verb such as <c>import status</c> on a cluster.</summary>
    public abstract string Advise(string verb, string cluster);

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected abstract string ToJson(object document);
}
