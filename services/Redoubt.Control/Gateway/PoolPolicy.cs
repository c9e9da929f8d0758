namespace Redoubt.Control.Gateway;

/// <summary>How a gateway pools the backends of one compute. Each limit applies to each database and role, at each gateway.</summary>
/// <param name="Size">The most backends that sessions share; those of pinned sessions do not count.</param>
/// <param name="QueueLength">The most sessions that wait for one.</param>
/// <param name="QueueTimeoutMs">The longest wait while the primary is ready.</param>
public sealed record PoolPolicy(int Size, int QueueLength, int QueueTimeoutMs)
{
    public const int MaxSize = 10_000;

    public const int DefaultQueueLength = 10_000;

    public const int DefaultQueueTimeoutMs = 120_000;

    /// <summary>The policy of a compute's settings; null if pooling is off.</summary>
    public static PoolPolicy? Of(GatewaySettings settings) => settings.PoolSize is { } size
        ? new(size, settings.PoolQueueLength ?? DefaultQueueLength, settings.PoolQueueTimeoutMs ?? DefaultQueueTimeoutMs)
        : null;
}
