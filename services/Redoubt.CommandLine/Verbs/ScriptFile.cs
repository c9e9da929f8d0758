using System.Text;
using Redoubt.Control.Branches;
using Redoubt.Control.Values;

namespace Redoubt.CommandLine.Verbs;

/// <summary>Reads the file of <c>--script</c>. It is read once, and the branch keeps its text.</summary>
internal static class ScriptFile
{
    private const int LongestMiB = 4;

    public static string Read(string file)
    {
        if (file != "-" && Directory.Exists(file))
        {
            throw Wrong("is a folder; name a file with SQL");
        }

        string text;
        try
        {
            using var stream = file == "-" ? Console.OpenStandardInput() : File.OpenRead(file);
            byte[] bytes = new byte[(LongestMiB << 20) + 1];
            int length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            if (length == bytes.Length)
            {
                throw Wrong($"is larger than {LongestMiB} MiB; load data with psql instead");
            }

            text = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true).GetString(bytes, 0, length);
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
        return text switch
        {
            _ when text.Contains('\0', StringComparison.Ordinal) => throw Wrong("is not UTF-8 text; convert it"),
            _ when string.IsNullOrWhiteSpace(text) => throw Wrong("is empty; write SQL into it, or leave the option out"),
            _ when ScriptText.Problem(text) is { } flaw => throw Wrong($"cannot be run: {flaw.TrimEnd('.')}"),
            _ => text,
        };

        CliException Wrong(string problem) => new($"--script {UserText.Quote(file)} {problem}.", CliException.WrongUsage);
    }
}
