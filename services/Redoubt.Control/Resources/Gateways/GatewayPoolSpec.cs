using System.Text.Json.Serialization;
using Redoubt.Control.Values;

namespace Redoubt.Control.Resources;

/// <summary>Transaction pooling. Each limit applies to each database and role, at each gateway.</summary>
public sealed class GatewayPoolSpec
{
    /// <summary>The most backends that sessions share.</summary>
    [JsonPropertyName("size")] public int Size { get; set; } = 20;

    /// <summary>The most sessions that wait for one; null: the default.</summary>
    [JsonPropertyName("queueLength")] public int? QueueLength { get; set; }

    /// <summary>The longest wait for one; null: the default.</summary>
    [JsonPropertyName("queueTimeout")] public string? QueueTimeout { get; set; }

    /// <summary><see cref="QueueTimeout"/> in milliseconds.</summary>
    public int? QueueTimeoutMs() => QueueTimeout is null ? null : (int)Duration.Parse(QueueTimeout).Length.TotalMilliseconds;
}
