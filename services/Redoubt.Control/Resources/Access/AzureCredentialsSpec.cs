using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The key of an Azure storage account, in a Secret under a name that the user has chosen.</summary>
public sealed record AzureCredentialsSpec
{
    [JsonPropertyName("storageKey")] public KeyReference StorageKey { get; init; } = new();
}
