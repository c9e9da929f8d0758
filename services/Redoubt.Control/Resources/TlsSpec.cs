using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The certificate that PostgreSQL presents to clients, and the CAs of their certificates.</summary>
public sealed class TlsSpec
{
    /// <summary>
    /// Secret with <c>tls.crt</c>, <c>tls.key</c> and perhaps <c>ca.crt</c>; null: a certificate from the cluster's own CA.
    /// </summary>
    [JsonPropertyName("secretName")] public string? SecretName { get; set; }

    /// <summary>The cert-manager issuer that signs the certificate instead; null: the cluster's own CA.</summary>
    [JsonPropertyName("issuerRef")] public IssuerReference? IssuerRef { get; set; }

    /// <summary>
    /// Secret whose <c>ca.crt</c> has the CAs of client certificates; null: those that come with the server's certificate.
    /// </summary>
    [JsonPropertyName("clientCASecretName")] public string? ClientCaSecretName { get; set; }

    /// <summary>Names and addresses in the cluster's own certificate, beside those of its Service.</summary>
    [JsonPropertyName("hosts")] public IList<string>? Hosts { get; set; }
}
