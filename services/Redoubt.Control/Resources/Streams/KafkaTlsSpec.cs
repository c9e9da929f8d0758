using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>TLS to the brokers.</summary>
public sealed record KafkaTlsSpec
{
    /// <summary>Secret with the CAs; null: the image's CAs are trusted.</summary>
    [JsonPropertyName("caSecretName")] public string? CaSecretName { get; init; }

    /// <summary>Null: <c>ca.crt</c>.</summary>
    [JsonPropertyName("caKey")] public string? CaKey { get; init; }

    /// <summary>Secret with a certificate and its private key; null: no client certificate.</summary>
    [JsonPropertyName("clientSecretName")] public string? ClientSecretName { get; init; }

    /// <summary>Null: <c>tls.crt</c>.</summary>
    [JsonPropertyName("certificateKey")] public string? CertificateKey { get; init; }

    /// <summary>Null: <c>tls.key</c>.</summary>
    [JsonPropertyName("privateKeyKey")] public string? PrivateKeyKey { get; init; }
}
