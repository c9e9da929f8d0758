using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Redoubt.CommandLine;

/// <summary>Turns an exception into one sentence or one JSON document, never a stack trace.</summary>
internal static class Failure
{
    public static readonly JsonSerializerOptions JsonLayout =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private const int LongestMessage = 4000;

    /// <summary>The stack trace of an unexpected exception goes to a file, which the advice names.</summary>
    public static CliException Of(Exception exception) => CliException.Foreseen(exception) ?? Unforeseen(exception);

    public static string Sentence(CliException failure) =>
        failure.Message is { Length: > LongestMessage } message ? $"{message[..300]}…{message[^300..]}" : failure.Message;

    /// <summary>A JSON document with the member <c>error</c>, and with the members of the command's report if it has one.</summary>
    public static string Json(CliException failure, Func<string, string> asTyped)
    {
        var document = JsonNode.Parse(failure.Report ?? "{}")!;
        document["error"] = new JsonObject
        {
            ["code"] = failure.Code.ToString(),
            ["message"] = asTyped(failure.Cause),
            ["advice"] = asTyped(failure.Advice ?? ""),
        };
        return document.ToJsonString(JsonLayout);
    }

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
            return new CliException(what, $"please report it with the trace in {file}", FailureCode.Internal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new CliException(
                what, "please report it. To get a trace, set TMPDIR to a folder that can be written.", FailureCode.Internal);
        }
    }
}
