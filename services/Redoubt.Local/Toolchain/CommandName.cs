using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Local.Toolchain;

/// <summary>Rewrites <c>./redoubt</c> in hints and help to <c>redoubt</c> when the program is installed, and not in a checkout.</summary>
internal static partial class CommandName
{
    /// <summary>The words that may follow the program's name. The command line sets them.</summary>
    public static Lazy<HashSet<string>> Commands { get; set; } = new(() => []);

    /// <summary>The text with the command as the user types it.</summary>
    public static string AsTyped(string text) => Installation.IsPresent ? AsInstalled(text) : text;

    /// <summary>Has <see cref="AsTyped"/> applied to every line that goes to the console.</summary>
    public static void ApplyToConsole()
    {
        if (Installation.IsPresent)
        {
            Console.SetOut(new LineWriter(Console.Out));
            Console.SetError(new LineWriter(Console.Error));
        }
    }

    /// <summary>Replaces <c>./redoubt</c> only before a command's name, so that a user's path of the same spelling stays.</summary>
    internal static string AsInstalled(string text) => !text.Contains("./redoubt ", StringComparison.Ordinal) ? text
        : Launcher().Replace(text, found => Commands.Value.Contains(found.Groups["command"].Value) ? "redoubt " : found.Value);

    // Matches "./redoubt " at the start, or after white space or "(", and captures the next word.
    [GeneratedRegex(@"(?<![^\s(])\./redoubt (?=(?<command>[a-z-]+))")]
    private static partial Regex Launcher();

    private sealed class LineWriter(TextWriter console) : TextWriter
    {
        public override Encoding Encoding => console.Encoding;

        public override void Write(char value) => console.Write(value);

        public override void Write(char[] buffer, int index, int count) => console.Write(buffer, index, count);

        public override void Write(string? value) => console.Write(value);

        public override void WriteLine(string? value) => console.WriteLine(AsInstalled(value ?? ""));

        public override void Flush() => console.Flush();
    }
}
