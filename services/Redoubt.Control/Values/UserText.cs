namespace Redoubt.Control.Values;

/// <summary>Quotes and escapes a user's text for messages and shell commands.</summary>
public static class UserText
{
    private const int Longest = 80;

    /// <summary>In single quotes, on one line, and cut when it is long.</summary>
    public static string Quote(string text) => $"'{Escape(text.Length > Longest ? text[..Longest] + "…" : text)}'";

    /// <summary>As one word of a POSIX shell.</summary>
    public static string ShellWord(string text) =>
        text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || "-_./:@".Contains(c, StringComparison.Ordinal))
            ? text
            : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>On one line, and without control characters.</summary>
    public static string Escape(string text) => string.Concat(text.Select(c => c switch
    {
        '\n' => "\\n",
        _ when char.IsControl(c) => $"\\x{(int)c:x2}",
        _ => c.ToString(),
    }));
}
