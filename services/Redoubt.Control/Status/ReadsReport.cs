namespace Redoubt.Control.Status;

/// <summary>Where one gateway sends the cluster's reads. The counts are of statements since the gateway started.</summary>
public sealed record ReadsReport
{
    /// <summary>The name of the <see cref="Gateway.GatewayReads"/> in force.</summary>
    public string? Mode { get; init; }

    /// <summary>Names of the replicas that take reads.</summary>
    public IReadOnlyList<string>? Replicas { get; init; }

    /// <summary>Reads that a replica has answered.</summary>
    public long OnReplicas { get; init; }

    /// <summary>Reads that the primary has answered.</summary>
    public long OnPrimary { get; init; }

    /// <summary>Those by their reason.</summary>
    public IReadOnlyDictionary<string, long>? Reasons { get; init; }
}
