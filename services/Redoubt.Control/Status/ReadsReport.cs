namespace Redoubt.Control.Status;

/// <summary>Where one gateway sends the cluster's reads. The counts are of statements since the gateway started.</summary>
public sealed record ReadsReport
{
    /// <summary>The name of the <see cref="Gateway.GatewayReads"/> in force.</summary>
    public string? Mode { get; init; }

    /// <summary>Names of the replicas that take reads.</summary>
    public IReadOnlyList<string>? Replicas { get; init; }

    public long OnReplicas { get; init; }

    public long OnPrimary { get; init; }

    /// <summary>The reads of <see cref="OnPrimary"/> by the reason why they stayed there.</summary>
    public IReadOnlyDictionary<string, long>? Reasons { get; init; }
}
