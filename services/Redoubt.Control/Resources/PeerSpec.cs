using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The peer: another cluster with which this one can switch the roles of primary and standby.</summary>
public sealed class PeerSpec
{
    /// <summary>Its archive.</summary>
    [JsonPropertyName("objectStore")] public ObjectStoreSpec ObjectStore { get; set; } = new();
}
