namespace Redoubt.Local.Clusters;

/// <summary>One node of a local pool. It keeps its ports, because its tenants' peers and computes know them.</summary>
internal sealed record PoolNodeSpec(string Name, string Zone, int Port, int HttpPort)
{
    /// <summary>A draining node gets no new copies, and clusters move theirs away. It stays set after the removal.</summary>
    public bool IsDraining { get; init; }

    public bool IsRemoved { get; init; }

    internal string Listen => $"127.0.0.1:{Port}";

    internal string Http => $"127.0.0.1:{HttpPort}";

    internal string Endpoint => $"https://{Listen}";
}
