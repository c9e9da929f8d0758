using System.Text.Json.Serialization;
using Redoubt.Control.Gateway;

namespace Redoubt.Local.Clusters;

/// <summary>The gateway of a local cluster, as <c>cluster.json</c> keeps it.</summary>
/// <param name="Port">For clients. While it is in use, the next free one is taken.</param>
/// <param name="SleepAfterMs">How long the primary is idle before it sleeps; null: only on request.</param>
/// <param name="IsDeclared">It comes from a manifest, and ends when the manifest has none any more.</param>
public sealed record LocalGatewaySpec(int Port, long? SleepAfterMs = null, bool IsDeclared = false)
{
    /// <inheritdoc cref="GatewaySettings.PoolSize"/>
    public int? PoolSize { get; init; }

    /// <inheritdoc cref="GatewaySettings.PoolQueueLength"/>
    public int? PoolQueueLength { get; init; }

    /// <inheritdoc cref="GatewaySettings.PoolQueueTimeoutMs"/>
    public int? PoolQueueTimeoutMs { get; init; }

    /// <inheritdoc cref="GatewaySettings.Reads"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public GatewayReads Reads { get; init; }

    /// <exception cref="CliException">The cluster has a parameter that a gateway would ignore.</exception>
    internal static void RequireApplies(ClusterSpec cluster)
    {
        if (LoginPolicy.UnmetOf(cluster.Parameters.Keys) is { } parameter)
        {
            throw CliException.Usage(
                $"A gateway, which branches and sleep need too, cannot apply {parameter}", "remove that parameter with up -f.");
        }
    }
}
