using System.Text;
using System.Text.Unicode;

namespace Redoubt.Manifests;

/// <summary>The text of a manifest: UTF-8, or UTF-16 with a byte order mark, of at most 1 MB.</summary>
internal static class ManifestFile
{
    public const int MostBytes = 1 << 20;

    /// <summary>What messages call the argument of <c>-f</c>.</summary>
    public static string NameOf(string argument) => argument == "-" ? "standard input" : argument;

    /// <param name="argument">A path, or <c>-</c> for standard input.</param>
    /// <param name="cancellation">Ends the wait for a pipe.</param>
    /// <exception cref="CliException">It cannot be read, is too large or is no text.</exception>
    public static async Task<string> ReadAsync(string argument, CancellationToken cancellation)
    {
        string file = NameOf(argument);
        byte[] bytes = new byte[MostBytes + 1];
        int length;
        try
        {
            // Opening or reading a pipe cannot be cancelled, so it runs in a task that can be abandoned.
            length = await Task.Run(
                () =>
                {
                    using var stream = argument == "-" ? Console.OpenStandardInput() : File.OpenRead(argument);
                    return stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
                },
                cancellation).WaitAsync(cancellation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            string why = e switch
            {
                _ when Directory.Exists(argument) => "it is a folder",
                FileNotFoundException or DirectoryNotFoundException or ArgumentException => "there is no such file",
                _ => e.Message.TrimEnd('.'),
            };
            throw CliException.Usage($"'{file}' cannot be read: {why}", "name a manifest's file with -f.");
        }

        return length <= MostBytes ? Decode(file, bytes.AsSpan(0, length))
            : throw CliException.Usage(
                $"{file} is larger than 1 MB", "give -f a file with only the objects of the database.");
    }

    private static string Decode(string file, ReadOnlySpan<byte> bytes)
    {
        if (bytes is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
        {
            try
            {
                return new UnicodeEncoding(bigEndian: bytes[0] == 0xFE, byteOrderMark: false, throwOnInvalidBytes: true)
                    .GetString(bytes[2..]);
            }
            catch (DecoderFallbackException)
            {
                throw ManifestError.Refusal(file, 1, "the file begins as UTF-16 and is not; save it as UTF-8");
            }
        }

        bytes = bytes.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes;
        char[] text = new char[bytes.Length];
        _ = Utf8.ToUtf16(bytes, text, out int valid, out int length, replaceInvalidSequences: false);

        // A NUL byte counts as invalid too.
        valid = bytes[..valid].IndexOf((byte)0) is >= 0 and var zero ? zero : valid;
        return valid == bytes.Length ? new string(text, 0, length)
            : throw ManifestError.Refusal(file, bytes[..valid].Count((byte)'\n') + 1, "the text is not UTF-8; save the file as UTF-8");
    }
}
