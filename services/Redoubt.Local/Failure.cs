using Redoubt.Processes;

namespace Redoubt.Local;

/// <summary>How an exception ends the program: with one sentence and an exit status, never with a stack trace.</summary>
internal static class Failure
{
    private const int LongestMessage = 4000;

    /// <summary>Writes the sentence. The trace of an exception that nobody foresaw goes to a file that the sentence names.</summary>
    /// <returns>The exit status.</returns>
    public static int Report(Exception exception, TextWriter error)
    {
        var failure = Foreseen(exception) ?? Unforeseen(exception);
        string message = failure.Message;
        error.WriteLine(message.Length <= LongestMessage ? message : $"{message[..300]}…{message[^300..]}");
        return failure.ExitCode;
    }

    /// <summary>What to tell the user; null when the exception is a bug.</summary>
    public static CliException? Foreseen(Exception exception) => exception switch
    {
        CliException failure => failure,
        ConfigurationException => new CliException(exception.Message, CliException.WrongUsage),
        IOException => new CliException(exception.Message),
        UnauthorizedAccessException => new CliException($"{exception.Message} Run as the user who made the cluster."),
        TypeInitializationException or AggregateException when exception.InnerException is { } cause => Foreseen(cause),
        _ => null,
    };

    private static CliException Unforeseen(Exception exception)
    {
        string what = $"Redoubt failed unexpectedly ({exception.Message.ReplaceLineEndings(" ").TrimEnd('.')})";
        string file = Path.Combine(Path.GetTempPath(), $"redoubt-error-{Guid.NewGuid():N}.log");
        try
        {
            const UnixFileMode ownerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using var trace = new StreamWriter(
                file, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = ownerOnly });
            trace.WriteLine(exception);
            return new CliException($"{what}; please report it with the trace in {file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new CliException($"{what}; please report it. To get a trace, set TMPDIR to a folder that can be written.");
        }
    }
}
