using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A declared database in addition to the application's. Its fields are the options of <c>CREATE DATABASE</c>.</summary>
public sealed class FurtherDatabaseSpec
{
    [JsonPropertyName("name")] public string Name { get; set; } = "";
    [JsonPropertyName("owner")] public string? Owner { get; set; }
    [JsonPropertyName("extensions")] public IList<DatabaseExtensionSpec>? Extensions { get; set; }
    [JsonPropertyName("schemas")] public IList<DatabaseSchemaSpec>? Schemas { get; set; }

    /// <summary>Statements that run once, after Redoubt has created the database.</summary>
    [JsonPropertyName("postInitSQL")] public IList<string>? PostInitSql { get; set; }

    /// <summary><c>present</c>, or <c>absent</c> to drop the database; null: present.</summary>
    [JsonPropertyName("ensure")] public string? Ensure { get; set; }

    [JsonPropertyName("template")] public string? Template { get; set; }
    [JsonPropertyName("encoding")] public string? Encoding { get; set; }
    [JsonPropertyName("locale")] public string? Locale { get; set; }
    [JsonPropertyName("localeProvider")] public string? LocaleProvider { get; set; }
    [JsonPropertyName("localeCollate")] public string? LocaleCollate { get; set; }
    [JsonPropertyName("localeCType")] public string? LocaleCType { get; set; }
    [JsonPropertyName("icuLocale")] public string? IcuLocale { get; set; }
    [JsonPropertyName("icuRules")] public string? IcuRules { get; set; }
    [JsonPropertyName("builtinLocale")] public string? BuiltinLocale { get; set; }
    [JsonPropertyName("isTemplate")] public bool? IsTemplate { get; set; }
    [JsonPropertyName("allowConnections")] public bool? AllowConnections { get; set; }
    [JsonPropertyName("connectionLimit")] public int? ConnectionLimit { get; set; }
}
