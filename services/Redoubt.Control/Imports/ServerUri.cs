using System.Data.Common;
using System.Globalization;

namespace Redoubt.Control.Imports;

/// <summary>
/// The other server of an import or export: <c>postgresql://user:password@host:port/database?sslmode=require</c>. Neither
/// <see cref="ToString"/> nor an error shows the password.
/// </summary>
public sealed class ServerUri
{
    private const string Form = "write it as postgresql://user:password@host:5432/database, and percent-encode special characters";
    private static readonly string[] Known = ["host", "port", "user", "password", "dbname", "sslmode", "sslrootcert", "channel_binding"];
    private static readonly string[] SslModes = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];
    private readonly Dictionary<string, string> _values;

    private ServerUri(Dictionary<string, string> values) => _values = values;

    /// <summary>A name, an address without brackets, or the folder of a Unix socket.</summary>
    public string Host => _values["host"];

    public int Port => int.Parse(_values["port"], CultureInfo.InvariantCulture);

    public string User => _values["user"];

    /// <summary>Null when there is none.</summary>
    public string? Password => _values.GetValueOrDefault("password");

    /// <summary>Where the first connection goes; it does not choose what is copied.</summary>
    public string Database => _values["dbname"];

    /// <summary>Reads a URI, with white space around it or not.</summary>
    /// <exception cref="FormatException">It is none. The message is one sentence, and quotes nothing of the text.</exception>
    public static ServerUri Parse(string text)
    {
        if (text.Trim().Split("://", 2) is not ["postgres" or "postgresql", var rest])
        {
            throw Wrong($"does not begin with postgresql://; {Form}");
        }

        var values = new Dictionary<string, string> { ["port"] = "5432", ["dbname"] = "postgres" };
        string[] query = rest.Split('?', 2), path = query[0].Split('/', 2), authority = path[0].Split('@');
        if (authority.Length > 2 || (authority.Length == 1 && (query[0].Contains('@') || (rest.Contains('@') && !rest.Contains("user=")))))
        {
            throw Wrong($"has a special character in its user or password; {Form}");
        }

        string[] account = authority.Length == 2 ? authority[0].Split(':', 2) : [];
        string address = authority[^1];
        int colon = address.LastIndexOf(':') is var last && last > address.LastIndexOf(']') ? last : address.Length;
        Set("user", account.ElementAtOrDefault(0));
        Set("password", account.ElementAtOrDefault(1));
        Set("host", address[..colon].Trim('[', ']'));
        Set("port", address[Math.Min(colon + 1, address.Length)..]);
        Set("dbname", path.ElementAtOrDefault(1));
        foreach (string pair in query.ElementAtOrDefault(1)?.Split('&', StringSplitOptions.RemoveEmptyEntries) ?? [])
        {
            if (pair.Split('=', 2) is not [var name, var value] || !Known.Contains(name))
            {
                throw Wrong($"has a parameter that is not supported; use only {string.Join(", ", Known)}");
            }

            Set(name, value);
        }

        // The URI in CloudNativePG's Secret of the superuser has this for "any database".
        Set("dbname", values["dbname"] == "*" ? "postgres" : null);
        return Fault(values) is { } fault ? throw Wrong(fault) : new ServerUri(values);

        void Set(string name, string? value)
        {
            if (value is { Length: > 0 })
            {
                values[name] = Uri.UnescapeDataString(value);
            }
        }
    }

    /// <summary>The text of a URI, with an absolute <c>sslrootcert</c>: the programs that read it run in other folders.</summary>
    /// <exception cref="FormatException">It is no URI.</exception>
    public static string WithFullPaths(string text) =>
        Parse(text)._values.GetValueOrDefault("sslrootcert") is { } file and not "system" && !Path.IsPathRooted(file)
            ? $"{text}&sslrootcert={Uri.EscapeDataString(Path.GetFullPath(file))}" : text;

    /// <summary>A libpq connection string without the password. Programs get that in <c>PGPASSWORD</c>, and servers in a file.</summary>
    public string ToConninfo(string? database = null) =>
        Conninfo(_values.Where(v => v.Key is not ("password" or "dbname")).Select(v => (v.Key, v.Value))
            .Append(("dbname", database ?? Database)));

    /// <summary>Keywords and values as a libpq connection string.</summary>
    public static string Conninfo(IEnumerable<(string Name, string Value)> values) =>
        string.Join(' ', values.Select(v => $"{v.Name}='{v.Value.Replace("\\", @"\\").Replace("'", @"\'")}'"));

    /// <summary>An Npgsql connection string, with the password.</summary>
    public string ToConnectionString()
    {
        var builder = new DbConnectionStringBuilder { ["Host"] = Host, ["Port"] = Port, ["Username"] = User, ["Database"] = Database };
        bool isSystem = _values.GetValueOrDefault("sslrootcert") == "system";
        builder["Password"] = Password;
        builder["SSL Mode"] = _values.GetValueOrDefault("sslmode", isSystem ? "verify-full" : "prefer").Replace("-", "");
        builder["Root Certificate"] = isSystem ? null : _values.GetValueOrDefault("sslrootcert");
        builder["Channel Binding"] = _values.GetValueOrDefault("channel_binding");
        return builder.ConnectionString;
    }

    /// <summary>The URI without password and parameters.</summary>
    public override string ToString() =>
        $"postgresql://{Uri.EscapeDataString(User)}@{(Host.Contains(':') ? $"[{Host}]" : Uri.EscapeDataString(Host))}:{_values["port"]}"
        + $"/{Uri.EscapeDataString(Database)}";

    private static string? Fault(Dictionary<string, string> values) =>
        !values.TryGetValue("host", out string? host) ? $"names no host; {Form}"
        : host.Contains(',') ? "names several hosts; name the one address at which the primary answers"
        : !values.ContainsKey("user") ? $"names no user; {Form}"
        : !ushort.TryParse(values["port"], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) || port == 0
            ? $"has a port that is no number from 1 to 65535; {Form}"
        : values.Values.Any(value => value.Any(char.IsControl)) ? "has a control character; remove it"
        : !SslModes.Contains(values.GetValueOrDefault("sslmode", "prefer")) ? $"has an unknown sslmode; use {string.Join(", ", SslModes)}"
        : values.GetValueOrDefault("channel_binding", "prefer") is not ("disable" or "prefer" or "require")
            ? "has an unknown channel_binding; use disable, prefer or require"
        : null;

    private static FormatException Wrong(string what) => new($"The server's URI {what}.");
}
