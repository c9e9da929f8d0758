using System.CommandLine;

namespace Redoubt.CommandLine;

/// <summary>One run of a verb: its parsed line and its output. Each program derives a class that reaches its clusters.</summary>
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

    /// <summary>The last value of the option with this name; null: none. It is safe on a line with errors.</summary>
    public string? Last(string name)
    {
        var option = parsed.CommandResult.Command.Options.FirstOrDefault(option => option.Name == name);
        return option is not null && parsed.GetResult(option) is { Tokens: [.., { Value: [_, ..] value }] } ? value : null;
    }

    /// <exception cref="CliException">The report has a failure.</exception>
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
            // Standard output has one document, so this one joins the error's.
            report.Failure.Report = ToJson(report.Document);
        }

        if (report.Failure is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>A line that the user can copy, to run a verb such as <c>import status</c> on a cluster.</summary>
    public abstract string Advise(string verb, string cluster);

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected abstract string ToJson(object document);
}
