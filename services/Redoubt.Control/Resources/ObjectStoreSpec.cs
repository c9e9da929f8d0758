using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An S3-compatible bucket or an Azure Blob Storage container, optionally with a prefix, and how to access it.</summary>
public class ObjectStoreSpec
{
    /// <summary><c>s3://bucket/prefix</c> or <c>azure://account/container/prefix</c>.</summary>
    [JsonPropertyName("url")] public string Url { get; set; } = "";

    /// <summary>URL of the server; null: Amazon S3, or the account's endpoint in Azure's public cloud.</summary>
    [JsonPropertyName("endpoint")] public string? Endpoint { get; set; }
    [JsonPropertyName("region")] public string? Region { get; set; }

    /// <summary>
    /// Secret with <c>AWS_ACCESS_KEY_ID</c>, <c>AWS_SECRET_ACCESS_KEY</c> and perhaps <c>AWS_SESSION_TOKEN</c>, or with
    /// <c>AZURE_STORAGE_KEY</c>. Null: the pods use credentials from their surroundings, such as the node's IAM role.
    /// </summary>
    [JsonPropertyName("secretName")] public string? SecretName { get; set; }

    /// <summary>Secret whose entry <c>key</c> encrypts every object before it is uploaded; null: nothing is encrypted.</summary>
    [JsonPropertyName("encryptionSecretName")] public string? EncryptionSecretName { get; set; }

    /// <summary>Secret whose entry <c>ca.crt</c> is the CA of the server's certificate; null: a public CA has signed it.</summary>
    [JsonPropertyName("caSecretName")] public string? CaSecretName { get; set; }

    /// <summary>In place of <see cref="SecretName"/>, for other key names.</summary>
    [JsonPropertyName("s3Credentials")] public S3CredentialsSpec? S3Credentials { get; set; }

    /// <inheritdoc cref="S3Credentials"/>
    [JsonPropertyName("azureCredentials")] public AzureCredentialsSpec? AzureCredentials { get; set; }

    /// <summary>In place of <see cref="EncryptionSecretName"/>, for another key name.</summary>
    [JsonPropertyName("encryptionKey")] public KeyReference? EncryptionKey { get; set; }

    /// <summary>In place of <see cref="CaSecretName"/>, for another key name.</summary>
    [JsonPropertyName("endpointCA")] public KeyReference? EndpointCa { get; set; }

    /// <summary>The source of each file that storage reads credentials from; empty: the pods use their cloud identity.</summary>
    public IReadOnlyList<(string File, KeyReference Source)> Credentials()
    {
        const string AccessKey = "AWS_ACCESS_KEY_ID", SecretKey = "AWS_SECRET_ACCESS_KEY", SessionToken = "AWS_SESSION_TOKEN";
        const string AzureKey = "AZURE_STORAGE_KEY";
        (string File, KeyReference? Source)[] files = IsAzure()
            ? [(AzureKey, AzureCredentials?.StorageKey ?? Entry(SecretName, AzureKey))]
            :
            [
                (AccessKey, S3Credentials?.AccessKeyId ?? Entry(SecretName, AccessKey)),
                (SecretKey, S3Credentials?.SecretAccessKey ?? Entry(SecretName, SecretKey)),
                (SessionToken, S3Credentials?.SessionToken ?? Entry(SecretName, SessionToken)),
            ];
        return [.. files.Where(file => file.Source is not null).Select(file => (file.File, file.Source!))];
    }

    /// <summary>The source of the encryption key; null: nothing is encrypted.</summary>
    public KeyReference? Encryption() => EncryptionKey ?? Entry(EncryptionSecretName, "key");

    /// <summary>The source of the server's CA; null: a public CA has signed its certificate.</summary>
    public KeyReference? Authority() => EndpointCa ?? Entry(CaSecretName, "ca.crt");

    public bool IsAzure() => Url.StartsWith("azure://", StringComparison.Ordinal);

    /// <summary>The URL that storage opens: <see cref="Url"/> with the endpoint, region, credentials and CA as query parameters.</summary>
    /// <param name="credentials">Folder in which the Secrets are mounted; null: the keys and the CA come from the environment.</param>
    public string Locator(string? credentials)
    {
        string?[] access =
        [
            Endpoint is null ? null : "endpoint=" + Uri.EscapeDataString(Endpoint),
            Region is null ? null : "region=" + Region,
            Credentials() is [] || credentials is null ? null : "credentials=" + credentials,
            Authority() is null || credentials is null ? null : $"ca={credentials}/ca.crt",
        ];
        return string.Join('&', access.OfType<string>()) is [_, ..] query ? $"{Url}?{query}" : Url;
    }

    private static KeyReference? Entry(string? secret, string key) => secret is null ? null : new KeyReference { Name = secret, Key = key };
}
