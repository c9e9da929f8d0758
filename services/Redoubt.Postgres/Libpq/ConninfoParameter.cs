using System.Text.RegularExpressions;

namespace Redoubt.Postgres.Libpq;

/// <summary>A parameter of libpq 18 (PQconninfoOptions).</summary>
/// <param name="Values">A regular expression for the values that both libpq and Npgsql support; null: none.</param>
internal sealed record ConninfoParameter(string Name, string? Variable, string? Values)
{
    private const string Any = ".*", Number = @"\d{1,9}", Method = "!?(password|md5|gss|sspi|scram-sha-256|none)";

    public static IReadOnlyList<ConninfoParameter> All { get; } =
    [
        new("host", "PGHOST", Any), new("hostaddr", "PGHOSTADDR", Any), new("port", "PGPORT", Any), new("dbname", "PGDATABASE", Any),
        new("user", "PGUSER", Any), new("password", "PGPASSWORD", Any), new("options", "PGOPTIONS", Any),
        new("application_name", "PGAPPNAME", Any), new("fallback_application_name", null, Any),
        new("client_encoding", "PGCLIENTENCODING", Any), new("connect_timeout", "PGCONNECT_TIMEOUT", Number),
        new("keepalives", null, "0|1"), new("keepalives_idle", null, Number), new("keepalives_interval", null, Number),
        new("keepalives_count", null, Number), new("tcp_user_timeout", null, Number),
        new("target_session_attrs", "PGTARGETSESSIONATTRS", "any|read-write|primary|prefer-standby"),
        new("load_balance_hosts", "PGLOADBALANCEHOSTS", "disable"), new("replication", null, "false|off|no|0"),
        new("sslmode", "PGSSLMODE", "disable|allow|prefer|require|verify-ca|verify-full"),
        new("sslrootcert", "PGSSLROOTCERT", Any), new("sslcert", "PGSSLCERT", Any), new("sslkey", "PGSSLKEY", Any),
        new("sslcertmode", "PGSSLCERTMODE", "allow|disable"), new("sslnegotiation", "PGSSLNEGOTIATION", "postgres|direct"),
        new("sslsni", "PGSSLSNI", "1"), new("sslcompression", "PGSSLCOMPRESSION", "0"),
        new("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", "TLSv1.2"),
        new("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION", "TLSv1.3"),
        new("channel_binding", "PGCHANNELBINDING", "disable|prefer|require"),
        new("require_auth", "PGREQUIREAUTH", $"{Method}(,{Method})*"),
        new("gssencmode", "PGGSSENCMODE", "disable|prefer"), new("gssdelegation", "PGGSSDELEGATION", "0"),
        new("krbsrvname", "PGKRBSRVNAME", "postgres"),
        new("sslpassword", null, null), new("sslcrl", "PGSSLCRL", null), new("sslcrldir", "PGSSLCRLDIR", null),
        new("requirepeer", "PGREQUIREPEER", null), new("gsslib", "PGGSSLIB", null),
        new("min_protocol_version", "PGMINPROTOCOLVERSION", null), new("max_protocol_version", "PGMAXPROTOCOLVERSION", null),

        // The command line resolves these two before it passes the string on. A pod has neither file, so they are refused there.
        new("service", "PGSERVICE", null), new("passfile", "PGPASSFILE", null),
    ];

    /// <summary>Why a parameter cannot be honoured, as the end of a sentence; null when it can.</summary>
    public static string? Fault(string name, string value)
    {
        var known = All.FirstOrDefault(parameter => parameter.Name == name);
        string named = known?.Variable is { } variable ? $"{name} (or {variable})" : name;
        return known?.Values switch
        {
            null when !name.All(c => char.IsAsciiLetter(c) || c == '_') => "has a parameter that is not supported; remove it",
            null => $"has {named}, which is not supported; remove it",
            var values when Regex.IsMatch(value, $@"^(?:{values})\z") => null,
            Number => $"has {named} with a value that is no number; correct it",
            var values => $"has {named} with a value that is not supported; use "
                + string.Join(", ", values.Split(')')[0].TrimStart('!', '?', '(').Split('|')),
        };
    }
}
