using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A bucket of anything that speaks S3, a container of Azure Blob Storage, or a part of one, and how it is reached.</summary>
public class ObjectStoreSpec
{
    /// <summary><c>s3://bucket/prefix</c> or <c>azure://account/container/prefix</c>.</summary>
    [JsonPropertyName("url")] public string Url { get; set; } = "";

    /// <summary>URL of the server; null: Amazon's, or the account's in Azure's public cloud.</summary>
    [JsonPropertyName("endpoint")] public string? Endpoint { get; set; }
    [JsonPropertyName("region")] public string? Region { get; set; }

    /// <summary>
    /// Secret with <c>AWS_ACCESS_KEY_ID</c>, <c>AWS_SECRET_ACCESS_KEY</c> and perhaps <c>AWS_SESSION_TOKEN</c>, or with
    /// <c>AZURE_STORAGE_KEY</c>; null: what the pods are given otherwise, such as the node's role.
    /// </summary>
    [JsonPropertyName("secretName")] public string? SecretName { get; set; }

    /// <summary>Secret whose <c>key</c> encrypts everything before it leaves; null: nothing is encrypted.</summary>
    [JsonPropertyName("encryptionSecretName")] public string? EncryptionSecretName { get; set; }

    /// <summary>Secret whose <c>ca.crt</c> has the CA of the server's certificate; null: a public one.</summary>
    [JsonPropertyName("caSecretName")] public string? CaSecretName { get; set; }

    public bool IsAzure() => Url.StartsWith("azure://", StringComparison.Ordinal);

    /// <summary>The URL that storage opens, with endpoint and region behind a <c>?</c>.</summary>
    /// <param name="credentials">Folder with the files of the Secrets; null: the environment has keys and CA.</param>
    public string Locator(string? credentials)
    {
        string?[] access =
        [
            Endpoint is null ? null : "endpoint=" + Uri.EscapeDataString(Endpoint),
            Region is null ? null : "region=" + Region,
            SecretName is null || credentials is null ? null : "credentials=" + credentials,
            CaSecretName is null || credentials is null ? null : $"ca={credentials}/ca.crt",
        ];
        return string.Join('&', access.OfType<string>()) is [_, ..] query ? $"{Url}?{query}" : Url;
    }
}
