using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using static Redoubt.Postgres.Libpq.ConninfoSyntax;

namespace Redoubt.Postgres.Libpq;

/// <summary>Reads a connection string from a command line, and completes it as psql would.</summary>
internal static partial class ConninfoArgument
{
    /// <summary>
    /// Returns the connection string with all defaults that psql would add. The argument <c>-</c> reads it from standard input. If it has a
    /// password, it is overwritten in this process's arguments, which every user of the machine can read.
    /// </summary>
    /// <exception cref="FormatException">It is malformed or unsupported. The message quotes no value.</exception>
    public static string Read(string argument) => Read(argument, Environment.GetEnvironmentVariable);

    /// <summary>The same with another source of environment variables.</summary>
    public static string Read(string argument, Func<string, string?> variable)
    {
        string text = (argument == "-" ? Console.In.ReadLine() ?? "" : argument).Trim();
        var given = ConninfoSyntax.Read(text);
        if (given.ContainsKey("password"))
        {
            Hide(text);
        }

        try
        {
            return new ConninfoDefaults(variable).Complete(given).ToText();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Wrong($"needs a file that cannot be read: {e.Message.TrimEnd('.')}");
        }
    }

    /// <summary>Removes libpq's variables, so that they reach neither a child process nor a connection to another server.</summary>
    public static void ClearVariables()
    {
        foreach (string name in ConninfoParameter.All.Select(parameter => parameter.Variable).OfType<string>())
        {
            Environment.SetEnvironmentVariable(name, null);
        }
    }

    /// <summary>The password of the first line of libpq's password file that matches; null when none does.</summary>
    public static string? PasswordIn(IEnumerable<string> lines, Conninfo uri)
    {
        string[] wanted = [uri.Host, uri.Port.ToString(CultureInfo.InvariantCulture), uri.Database, uri.User];
        string? alias = uri.Host is "/var/run/postgresql" or "/tmp" ? "localhost" : null;
        return lines.Select(line => PassFileLine().Match(line).Groups["field"].Captures.Select(field => field.Value).ToList())
            .Where(fields => fields.Count == 5 && wanted.Zip(fields).Skip(fields[0] == alias ? 1 : 0)
                .All(pair => pair.Second == "*" || Unescape(pair.Second) == pair.First))
            .Select(fields => Unescape(fields[4])).FirstOrDefault();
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
        for (int at = arguments.AsSpan().IndexOf(secret); at >= 0; at = arguments.AsSpan().IndexOf(secret))
        {
            arguments.AsSpan(at, secret.Length).Fill((byte)'x');
        }

        Marshal.Copy(arguments, 0, start, arguments.Length);
    }

    [GeneratedRegex(@"^(?:(?<field>(?:\\.|[^:\\])*)(?::|\z)){5}")]
    private static partial Regex PassFileLine();
}
