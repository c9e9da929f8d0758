using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Imports;

/// <summary>The other server as a command line names it. The password may come from wherever psql would take it.</summary>
public static partial class UriArgument
{
    /// <summary>Ends the help of an option that takes one.</summary>
    public const string Help = "as postgresql://user@host:5432/database, or - for standard input. PGPASSWORD and ~/.pgpass count.";

    /// <summary>The URI with its password. It is removed from this process's arguments, which every user of the machine can read.</summary>
    /// <exception cref="FormatException">It is no URI. The message quotes nothing of it.</exception>
    public static string Read(string argument)
    {
        string text = (argument == "-" ? Console.In.ReadLine() ?? "" : argument).Trim();
        var uri = ServerUri.Parse(text);
        if (uri.Password is not null)
        {
            Hide(text);
            return text;
        }

        string? password = Environment.GetEnvironmentVariable("PGPASSWORD") is [_, ..] given ? given : InPassFile(uri);
        return password is null ? text : $"{text}{(text.Contains('?') ? '&' : '?')}password={Uri.EscapeDataString(password)}";
    }

    /// <summary>A message of an argument parser up to the first URI or password that it quotes.</summary>
    public static string Redact(string message) => Credentials().Replace(message, "$1$2…$1");

    /// <summary>The password of the first line of libpq's password file that matches; null when none does.</summary>
    public static string? PasswordIn(IEnumerable<string> lines, ServerUri uri)
    {
        string[] wanted = [uri.Host, uri.Port.ToString(CultureInfo.InvariantCulture), uri.Database, uri.User];
        return lines.Select(line => PassFileLine().Match(line).Groups["field"].Captures.Select(field => field.Value).ToList())
            .Where(fields => fields.Count == 5 && wanted.Zip(fields).All(pair => pair.Second == "*" || Plain(pair.Second) == pair.First))
            .Select(fields => Plain(fields[4])).FirstOrDefault();

        static string Plain(string field) => Escape().Replace(field, "$1");
    }

    private static string? InPassFile(ServerUri uri)
    {
        string file = Environment.GetEnvironmentVariable("PGPASSFILE")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".pgpass");
        return File.Exists(file) ? PasswordIn(File.ReadLines(file), uri) : null;
    }

    /// <summary>Overwrites the text in the memory that ps shows: fields 48 and 49 in proc_pid_stat(5).</summary>
    private static void Hide(string text)
    {
        if (!OperatingSystem.IsLinux() || File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ') is not { Length: > 46 } fields)
        {
            return;
        }

        nint start = nint.Parse(fields[45], CultureInfo.InvariantCulture), end = nint.Parse(fields[46], CultureInfo.InvariantCulture);
        if (start == 0 || end <= start)
        {
            return;
        }

        byte[] arguments = new byte[end - start], secret = Encoding.UTF8.GetBytes(text);
        Marshal.Copy(start, arguments, 0, arguments.Length);
        for (int at; (at = arguments.AsSpan().IndexOf(secret)) >= 0;)
        {
            arguments.AsSpan(at, secret.Length).Fill((byte)'x');
        }

        Marshal.Copy(arguments, 0, start, arguments.Length);
    }

    [GeneratedRegex(@"('?)(postgres(?:ql)?://|password=).*", RegexOptions.Singleline)]
    private static partial Regex Credentials();

    [GeneratedRegex(@"^(?:(?<field>(?:\\.|[^:\\])*)(?::|\z)){5}")]
    private static partial Regex PassFileLine();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
