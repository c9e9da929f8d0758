using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>What PostgreSQL shows its clients.</summary>
public sealed class TlsSpec
{
    /// <summary>
    /// Secret with <c>tls.crt</c>, <c>tls.key</c> and perhaps <c>ca.crt</c>; null: a certificate of the cluster's own authority.
    /// </summary>
    [JsonPropertyName("secretName")] public string? SecretName { get; set; }

    /// <summary>Who signs the certificate instead, by cert-manager; null: the cluster's own authority.</summary>
    [JsonPropertyName("issuerRef")] public IssuerReference? IssuerRef { get; set; }

    /// <summary>
    /// Secret whose <c>ca.crt</c> has the authorities of clients' certificates; null: those that come with what clients are shown.
    /// </summary>
    [JsonPropertyName("clientCASecretName")] public string? ClientCaSecretName { get; set; }

    /// <summary>Names and addresses in the cluster's own certificate, beside those of its Service.</summary>
    [JsonPropertyName("hosts")] public IList<string>? Hosts { get; set; }
}
