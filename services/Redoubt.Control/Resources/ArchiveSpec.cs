using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The object store that a cluster archives to, and how its archive is verified.</summary>
public sealed class ArchiveSpec : ObjectStoreSpec
{
    /// <summary>Cron schedule, in UTC, of test restores; null: there are none.</summary>
    [JsonPropertyName("verify")] public string? Verify { get; set; }

    /// <summary>How long a test restore may take, for example <c>90m</c>; null: six hours.</summary>
    [JsonPropertyName("verifyTimeout")] public string? VerifyTimeout { get; set; }

    /// <summary>What uploads ask for: <c>AES256</c>, <c>aws:kms</c> or <c>aws:kms:dsse</c>; null: the bucket's default.</summary>
    [JsonPropertyName("serverSideEncryption")] public string? ServerSideEncryption { get; set; }

    /// <summary>ID, ARN or alias of the KMS key; null: the key that AWS manages.</summary>
    [JsonPropertyName("kmsKeyId")] public string? KmsKeyId { get; set; }

    /// <summary>The URL that storage writes to: <see cref="ObjectStoreSpec.Locator"/> with the server-side encryption.</summary>
    public string UploadLocator(string? credentials)
    {
        string url = Locator(credentials);
        string key = KmsKeyId is null ? "" : "&kms-key-id=" + Uri.EscapeDataString(KmsKeyId);
        return ServerSideEncryption is null ? url : $"{url}{(url == Url ? '?' : '&')}sse={ServerSideEncryption}{key}";
    }
}
