using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Gateway;

/// <summary>What a compute knows of its gateways, as a JSON file that may change while it runs. A missing file means none.</summary>
/// <param name="Gateways"><c>host:port</c> of their link ports; a name may have several addresses.</param>
/// <param name="SleepAfterMs">How long the primary is idle before it sleeps; null: only on request.</param>
public sealed partial record GatewaySettings(IReadOnlyList<string> Gateways, long? SleepAfterMs)
{
    /// <summary>Where clients connect, as <c>host:port</c>. A sleeping compute reports it to a client that connects directly.</summary>
    public string? ClientAddress { get; init; }

    /// <summary>The volume that the gateways belong to since before a major upgrade; null: the cluster's.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Volume { get; init; }

    /// <summary>See <see cref="PoolPolicy.Size"/>; null: pooling is off.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PoolSize { get; init; }

    /// <summary>See <see cref="PoolPolicy.QueueLength"/>; null: the default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PoolQueueLength { get; init; }

    /// <summary>See <see cref="PoolPolicy.QueueTimeoutMs"/>; null: the default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PoolQueueTimeoutMs { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public GatewayReads Reads { get; init; }

    /// <summary>The settings that a cluster's spec asks for. <paramref name="gateways"/> are the gateways' link addresses.</summary>
    public static GatewaySettings Of(DatabaseClusterSpec spec, IReadOnlyList<string> gateways) =>
        new(gateways, (long?)spec.SleepDelay()?.TotalMilliseconds)
        {
            PoolSize = spec.Gateway?.Pool?.Size,
            PoolQueueLength = spec.Gateway?.Pool?.QueueLength,
            PoolQueueTimeoutMs = spec.Gateway?.Pool?.QueueTimeoutMs(),
            Reads = spec.Gateway?.ReadsInForce() ?? GatewayReads.Primary,
        };

    public static GatewaySettings Parse(string text) =>
        JsonSerializer.Deserialize(text, SettingsJson.Default.GatewaySettings) is { Gateways: not null } settings
            ? settings
            : throw new JsonException("the document has no member \"gateways\"");

    public string ToJson() => JsonSerializer.Serialize(this, SettingsJson.Default.GatewaySettings);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(GatewaySettings))]
    private sealed partial class SettingsJson : JsonSerializerContext;
}
