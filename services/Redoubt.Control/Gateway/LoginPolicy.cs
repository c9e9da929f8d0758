using Redoubt.Control.Postgres;

namespace Redoubt.Control.Gateway;

/// <summary>PostgreSQL's parameters about logins that a gateway must apply itself, because it ends TLS and checks passwords.</summary>
/// <param name="AllowsTls12">Whether the minimum and the maximum protocol version admit TLS 1.2.</param>
/// <param name="AllowsTls13">Whether the maximum protocol version admits TLS 1.3.</param>
/// <param name="FailureDelayMs">How long the module <c>auth_delay</c> delays a failed login; 0 if it is not loaded.</param>
/// <param name="ReportsFailures">Whether a preloaded library may count failed logins, so that PostgreSQL must see them.</param>
public sealed record LoginPolicy(bool AllowsTls12, bool AllowsTls13, int FailureDelayMs, bool ReportsFailures)
{
    private const string Minimum = "ssl_min_protocol_version";
    private const string Maximum = "ssl_max_protocol_version";

    private static readonly string[] OfCiphers =
        ["ssl_ciphers", "ssl_tls13_ciphers", "ssl_ecdh_curve", "ssl_groups", "ssl_dh_params_file"];

    public static LoginPolicy Default { get; } = new(AllowsTls12: true, AllowsTls13: true, FailureDelayMs: 0, ReportsFailures: false);

    /// <summary>A parameter that a gateway cannot apply, and that makes it admit nobody; null: there is none.</summary>
    public string? Unmet { get; init; }

    /// <summary>The first name that restricts ciphers or curves, or null. A gateway's TLS library has no such settings.</summary>
    public static string? UnmetOf(IEnumerable<string> names) =>
        names.FirstOrDefault(name => OfCiphers.Contains(name, StringComparer.OrdinalIgnoreCase));

    /// <summary>The policy under parameters that PostgreSQL has accepted, with names in lower case.</summary>
    public static LoginPolicy Of(IReadOnlyDictionary<string, string> parameters)
    {
        int least = MinorOf(parameters.GetValueOrDefault(Minimum)) ?? 2;
        int most = MinorOf(parameters.GetValueOrDefault(Maximum)) ?? 3;
        var libraries = ParameterValue.Libraries(parameters.GetValueOrDefault("shared_preload_libraries"));
        double? delay = libraries.Contains("auth_delay") ? ParameterValue.Ms(parameters.GetValueOrDefault("auth_delay.milliseconds")) : 0;
        return new(least <= 2 && most >= 2, most >= 3, (int)Math.Clamp(delay ?? 0, 0, int.MaxValue / 1000), libraries.Count > 0)
        {
            Unmet = UnmetOf(parameters.Keys),
        };
    }

    /// <summary>A <see cref="ParameterWarnings.Sentence"/> for each of these parameters that a gateway cannot apply.</summary>
    public static IEnumerable<string> Warnings(IReadOnlyDictionary<string, string> parameters) =>
        from p in parameters
        let warning = p.Key switch
        {
            _ when OfCiphers.Contains(p.Key) => "the gateway cannot apply it, and admits no client until it is removed",
            "ssl_prefer_server_ciphers" => "it applies to direct connections only",
            Minimum or Maximum when MinorOf(p.Value) < 2 => "the gateway admits no client below TLSv1.2",
            _ => null,
        }
        where warning is not null
        select ParameterWarnings.Sentence(p.Key, p.Value, warning);

    private static int? MinorOf(string? version) => version?.ToUpperInvariant() switch
    {
        "TLSV1" => 0,
        "TLSV1.1" => 1,
        "TLSV1.2" => 2,
        "TLSV1.3" => 3,
        _ => null,
    };
}
