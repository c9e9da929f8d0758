using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The state of a cluster's gateways.</summary>
public sealed record GatewayStatus
{
    /// <summary>Users set it on a cluster; each new value replaces the gateways. A gateway has the value it was made with.</summary>
    public const string RestartAnnotation = "redoubt.dev/restart-gateways";

    /// <summary><c>host:port</c> for clients.</summary>
    [JsonPropertyName("endpoint")] public string? Endpoint { get; init; }

    /// <summary><c>NAMESPACE/NAME</c> of the StoragePool to whose gateways the endpoint leads; null: to its own.</summary>
    [JsonPropertyName("storagePool")] public string? StoragePool { get; init; }

    [JsonPropertyName("readyInstances")] public int ReadyInstances { get; init; }

    /// <summary>Gateways that run with an earlier image or pod spec.</summary>
    [JsonPropertyName("outdatedInstances")] public int OutdatedInstances { get; init; }

    /// <summary>Null while pooling is off.</summary>
    [JsonPropertyName("pooling")] public PoolingStatus? Pooling { get; init; }

    /// <summary>Null while all reads are to go to the primary.</summary>
    [JsonPropertyName("reads")] public ReadsStatus? Reads { get; init; }
}
