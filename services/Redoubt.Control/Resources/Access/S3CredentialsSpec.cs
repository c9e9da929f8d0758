using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The keys of an S3-compatible store, each in a Secret under a name that the user has chosen.</summary>
public sealed record S3CredentialsSpec
{
    [JsonPropertyName("accessKeyId")] public KeyReference AccessKeyId { get; init; } = new();

    [JsonPropertyName("secretAccessKey")] public KeyReference SecretAccessKey { get; init; } = new();

    [JsonPropertyName("sessionToken")] public KeyReference? SessionToken { get; init; }
}
