using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The cluster with which one can switch roles.</summary>
public sealed class PeerSpec
{
    /// <summary>Its archive.</summary>
    [JsonPropertyName("objectStore")] public ObjectStoreSpec ObjectStore { get; set; } = new();
}
