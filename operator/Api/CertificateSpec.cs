using System.Text.Json.Serialization;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Api;

/// <summary>What is to be signed, by whom, and where it goes.</summary>
public sealed class CertificateSpec
{
    [JsonPropertyName("secretName")] public string SecretName { get; set; } = "";

    /// <summary><c>labels</c> of the Secret.</summary>
    [JsonPropertyName("secretTemplate")] public IDictionary<string, IDictionary<string, string>>? SecretTemplate { get; set; }
    [JsonPropertyName("issuerRef")] public IssuerReference IssuerRef { get; set; } = new();
    [JsonPropertyName("dnsNames")] public IList<string> DnsNames { get; set; } = [];
    [JsonPropertyName("ipAddresses")] public IList<string> IpAddresses { get; set; } = [];
    [JsonPropertyName("usages")] public IList<string> Usages { get; set; } = [];
    [JsonPropertyName("privateKey")] public IDictionary<string, object>? PrivateKey { get; set; }
}
