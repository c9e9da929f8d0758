using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An issuer of cert-manager, in its own spelling.</summary>
public sealed class IssuerReference
{
    [JsonPropertyName("name")] public string Name { get; set; } = "";
    [JsonPropertyName("kind")] public string Kind { get; set; } = "Issuer";
    [JsonPropertyName("group")] public string Group { get; set; } = "cert-manager.io";
}
