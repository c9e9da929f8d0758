using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>TLS to the brokers.</summary>
public sealed record KafkaTlsSpec
{
    /// <summary>Secret with <c>ca.crt</c>; null: the image's CAs are trusted.</summary>
    [JsonPropertyName("caSecretName")] public string? CaSecretName { get; init; }

    /// <summary>Secret with <c>tls.crt</c> and <c>tls.key</c>; null: no client certificate.</summary>
    [JsonPropertyName("clientSecretName")] public string? ClientSecretName { get; init; }
}
