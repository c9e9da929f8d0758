using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Encoding and locale of a new cluster's databases, in initdb's words.</summary>
public sealed class InitDbSpec
{
    [JsonPropertyName("encoding")] public string Encoding { get; set; } = "UTF8";

    /// <summary>Locale of the operating system; null: C.UTF-8.</summary>
    [JsonPropertyName("locale")] public string? Locale { get; set; }

    /// <summary><c>libc</c>, <c>icu</c> or <c>builtin</c>; null: libc.</summary>
    [JsonPropertyName("localeProvider")] public string? LocaleProvider { get; set; }

    /// <summary>Locale of the provider <c>icu</c> or <c>builtin</c>.</summary>
    [JsonPropertyName("providerLocale")] public string? ProviderLocale { get; set; }

    /// <summary>Statements that run once in the database <c>postgres</c>. Unlike the other fields, they can be corrected later.</summary>
    [JsonPropertyName("postInitSQL")] public IList<string>? PostInitSql { get; set; }
}
