using System.Data.Common;
using System.Globalization;
using static Redoubt.Postgres.Libpq.ConninfoSyntax;

namespace Redoubt.Postgres.Libpq;

/// <summary>
/// A parsed libpq connection string, in URI or keyword form, for the other server of an import or export. Neither <see cref="ToString"/>
/// nor an error shows the password.
/// </summary>
public sealed class Conninfo
{
    /// <summary>The longest connection timeout that Npgsql accepts, in seconds.</summary>
    private const int LongestTimeout = 1024;

    private readonly Dictionary<string, string> _values;

    internal Conninfo(Dictionary<string, string> values)
    {
        // The URI in CloudNativePG's Secret of the superuser has * for "any database".
        _values = values.Where(value => value is { Value.Length: > 0 } and not { Key: "dbname", Value: "*" }).ToDictionary();
        _values.TryAdd("port", "5432");
        _values.TryAdd("dbname", "postgres");
        if (Fault() is { } fault)
        {
            throw Wrong(fault);
        }
    }

    public static IReadOnlyList<string> FileParameters { get; } = ["sslrootcert", "sslcert", "sslkey"];

    /// <summary>A name, an address without brackets, or the folder of a Unix socket.</summary>
    public string Host => this["host"] ?? this["hostaddr"]!;

    public int Port => int.Parse(_values["port"], CultureInfo.InvariantCulture);

    public string User => _values["user"];

    public string? Password => this["password"];

    /// <summary>The database of the first connection. It does not choose which databases are copied.</summary>
    public string Database => _values["dbname"];

    /// <summary>The TLS files that the string names and that exist on this machine. libpq ignores those that do not.</summary>
    public IEnumerable<(string Parameter, string Path)> Files =>
        from name in FileParameters where FileOf(name) is not null select (name, FileOf(name)!);

    /// <summary>libpq uses no TLS on a socket, and verifies the server whenever it has a CA.</summary>
    private string SslMode => this["sslmode"] switch
    {
        _ when this["hostaddr"] is null && Host is ['/' or '@', ..] => "disable",
        "require" when FileOf("sslrootcert") is not null => "verify-ca",
        null => this["sslrootcert"] == "system" ? "verify-full" : "prefer",
        var mode => mode,
    };

    public string? this[string parameter] => _values.GetValueOrDefault(parameter);

    /// <summary>Parses a connection string, ignoring white space around it. No environment variable or file adds defaults to it.</summary>
    /// <exception cref="FormatException">It is malformed or unsupported. The message is one sentence, and quotes no value.</exception>
    public static Conninfo Parse(string text) => new(Read(text));

    /// <summary>Makes the file paths in a connection string absolute, because the programs that read it run in other folders.</summary>
    public static string WithFullPaths(string text) => FileParameters.Aggregate(text, (current, name) =>
    {
        var uri = Parse(current);
        return uri[name] is { } file and not "system" ? uri.With(name, Path.GetFullPath(file)).ToText() : current;
    });

    public static string Join(IEnumerable<(string Name, string Value)> values) =>
        string.Join(' ', values.Select(v => $"{v.Name}='{v.Value.Replace("\\", @"\\").Replace("'", @"\'")}'"));

    public Conninfo With(string parameter, string value) => new(new Dictionary<string, string>(_values) { [parameter] = value });

    /// <summary>The <c>application_name</c> of a session: the name by which the import knows it, and then the user's.</summary>
    public string ApplicationName(string own) => this["application_name"] is { } given ? $"{own} {given}" : own;

    /// <summary>
    /// A libpq connection string without the password, which programs get in <c>PGPASSWORD</c> and servers in a file. The check stands in
    /// for <c>target_session_attrs</c>, because an import must also reach a server that it has made read-only.
    /// </summary>
    public string ToConninfo(string? database = null) => Join(
        _values.Where(v => v.Key is not ("password" or "dbname" or "target_session_attrs" or "client_encoding" or "replication"))
            .Select(v => (v.Key, v.Value)).Append(("dbname", database ?? Database)));

    /// <summary>An Npgsql connection string, with the password.</summary>
    public string ToConnectionString()
    {
        bool hasCertificate = FileOf("sslcert") is not null && this["sslcertmode"] != "disable";
        bool verifies = SslMode.StartsWith("verify", StringComparison.Ordinal);
        int? timeout = this["connect_timeout"] is { } seconds ? int.Parse(seconds, CultureInfo.InvariantCulture) : null;
        return new DbConnectionStringBuilder
        {
            ["Host"] = this["hostaddr"] ?? Host,
            ["Port"] = Port,
            ["Username"] = User,
            ["Database"] = Database,
            ["Password"] = Password,
            ["Options"] = this["options"],
            ["Timeout"] = timeout > LongestTimeout ? LongestTimeout : timeout,
            ["TCP Keepalive"] = this["keepalives"] is { } keepalives ? keepalives == "1" : null,
            ["TCP Keepalive Time"] = this["keepalives_idle"] ?? (this["keepalives_interval"] is null ? null : "15"), // Npgsql needs both
            ["TCP Keepalive Interval"] = this["keepalives_interval"],
            ["SSL Mode"] = SslMode.Replace("-", ""),
            ["SSL Negotiation"] = this["sslnegotiation"],
            ["Root Certificate"] = verifies && this["sslrootcert"] != "system" ? this["sslrootcert"] : null,
            ["SSL Certificate"] = hasCertificate ? this["sslcert"] : null,
            ["SSL Key"] = hasCertificate ? this["sslkey"] : null,
            ["Channel Binding"] = this["channel_binding"],
            ["GSS Encryption Mode"] = this["gssencmode"],
            ["Require Auth"] = this["require_auth"]?.Replace("password", "Password").Replace("md5", "MD5").Replace("gss", "GSS")
                .Replace("sspi", "SSPI").Replace("scram-sha-256", "ScramSHA256").Replace("none", "None"),
        }.ConnectionString;
    }

    /// <summary>A URI with all parameters, including the password, which <see cref="Parse"/> reads back. It must not be shown.</summary>
    public string ToText() =>
        $"postgresql:///?{string.Join('&', _values.OrderBy(v => v.Key, StringComparer.Ordinal).Select(v => $"{v.Key}={Escape(v.Value)}"))}";

    /// <summary>The URI without password and parameters.</summary>
    public override string ToString() =>
        $"postgresql://{Escape(User)}@{(Host.Contains(':') ? $"[{Host}]" : Escape(Host))}:{_values["port"]}/{Escape(Database)}";

    private static string Escape(string text) => Uri.EscapeDataString(text);

    private string? FileOf(string parameter) => this[parameter] is { } path and not "system" && File.Exists(path) ? path : null;

    private string? Fault() => _values.Select(value => ConninfoParameter.Fault(value.Key, value.Value)).Max(StringComparer.Ordinal) switch
    {
        _ when _values.Values.Any(value => value.Any(char.IsControl)) => "has a control character; remove it",
        { } fault => fault,
        _ when (this["host"] ?? this["hostaddr"]) is null => $"names no host; {Form}",
        _ when (Host + this["hostaddr"]).Contains(',') => "names several hosts; name the one address at which the primary answers",
        _ when this["user"] is null => $"names no user; {Form}",
        _ when !ushort.TryParse(this["port"], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) || port == 0 =>
            $"has a port that is no number from 1 to 65535; {Form}",
        _ when SslMode == "verify-full" && this["hostaddr"] is { } address && address != Host =>
            "has hostaddr with sslmode=verify-full, which is not supported; name only the host",
        _ when this["sslrootcert"] == "system" && this["sslmode"] is not (null or "verify-full") =>
            "has sslrootcert=system, which needs sslmode=verify-full; set that",
        _ when this["sslnegotiation"] == "direct" && SslMode is "disable" or "allow" or "prefer" =>
            "has sslnegotiation=direct, which needs at least sslmode=require; set that",
        _ when this["require_auth"]?.Split(',').DistinctBy(method => method[0] == '!').Count() > 1 =>
            "has require_auth with both required and negated methods; keep one kind",
        _ => null,
    };
}
