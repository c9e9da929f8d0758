using System.Text;
using Redoubt.Control.Branches;
using Redoubt.Control.Values;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The file of <c>--script</c>. It is read once; the branch keeps its text.</summary>
internal static class ScriptFile
{
    private const int LongestMiB = 4;

    /// <exception cref="CliException">It cannot be read, or cannot be SQL.</exception>
    public static string Read(string file)
    {
        string text;
        try
        {
            using var stream = file == "-" ? Console.OpenStandardInput()
                : Directory.Exists(file) ? throw Wrong("is a folder; name a file with SQL")
                : File.OpenRead(file);
            byte[] bytes = new byte[(LongestMiB << 20) + 1];
            int length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            text = length < bytes.Length
                ? new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true).GetString(bytes, 0, length)
                : throw Wrong($"is larger than {LongestMiB} MiB; load data with psql instead");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Wrong("does not exist; name a file with SQL");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Wrong($"cannot be read ({e.Message.TrimEnd('.')})");
        }
        catch (DecoderFallbackException)
        {
            throw Wrong("is not UTF-8 text; convert it");
        }

        text = text.TrimStart('\uFEFF');
        return text.Contains('\0', StringComparison.Ordinal) ? throw Wrong("is not UTF-8 text; convert it")
            : string.IsNullOrWhiteSpace(text) ? throw Wrong("is empty; write SQL into it, or leave the option out")
            : ScriptText.Problem(text) is { } flaw ? throw Wrong($"cannot be run: {flaw.TrimEnd('.')}")
            : text;

        CliException Wrong(string problem) => new($"--script {UserText.Quote(file)} {problem}.", CliException.WrongUsage);
    }
}
