namespace Redoubt.Gateway.Sessions.State;

/// <summary>The values of the settings that decide what a statement's text means when it is parsed.</summary>
/// <param name="Values">In the order of <see cref="Names"/>, then the client's encoding.</param>
internal sealed record ParseSettings(IReadOnlyList<string> Values)
{
    public const string ClientEncodingName = "client_encoding";
    public const string Authorization = "session_authorization";
    public const string Role = "role";

    /// <summary>With this client encoding the server converts nothing, and texts are in its own encoding, as they were read.</summary>
    public const string Verbatim = "SQL_ASCII";

    /// <summary>As <c>parse_setting_names</c> in pgshim's statements/analysis.c, which has <c>client_encoding</c> after them.</summary>
    public static readonly IReadOnlyList<string> Names =
    [
        "standard_conforming_strings", "backslash_quote", "array_nulls", "transform_null_equals", "xmloption", "DateStyle", "IntervalStyle",
        "TimeZone", "timezone_abbreviations", "lc_monetary", "search_path", Authorization, Role,
    ];

    public string ClientEncoding => Values[^1];
}
