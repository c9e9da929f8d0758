namespace Redoubt.Control.Gateway;

/// <summary>A replica's agent to a gateway: its first message, repeated after every change and every <see cref="PeriodMs"/>.</summary>
/// <param name="Port">PostgreSQL's port, on the address that the link comes from.</param>
/// <param name="IsServing">Whether it takes new reads. Transactions that are open go on either way.</param>
public sealed record ReplicaState(string Name, int Port, bool IsServing) : LinkMessage
{
    /// <summary>How often it is repeated. A gateway gives a replica up that is silent for three times as long.</summary>
    public const int PeriodMs = 1000;

    /// <summary>See <see cref="ComputeState.Volume"/>.</summary>
    public string? Volume { get; init; }

    /// <summary>See <see cref="ComputeState.GatewayVolume"/>.</summary>
    public string? GatewayVolume { get; init; }
}
