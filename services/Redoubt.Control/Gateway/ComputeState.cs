namespace Redoubt.Control.Gateway;

/// <summary>Agent to gateway: the compute's state. It is sent first on a link and after every change, and it ends a drain.</summary>
/// <param name="Epoch">Its last epoch, 0 before the first. Among the computes of a route, the highest epoch is the primary.</param>
/// <param name="State">One of <see cref="Status.ProcessStates"/>. Only a <c>ready</c> compute gets connections.</param>
/// <param name="Port">PostgreSQL's port, on the address that the link comes from.</param>
public sealed record ComputeState(string Name, long Epoch, string State, int Port) : LinkMessage
{
    /// <summary>The name that clients select this compute by; null for the cluster itself.</summary>
    public string? Route { get; init; }

    /// <summary>Its volume, unless that is the gateway's. It counts only without TLS; otherwise the certificate says it.</summary>
    public string? Volume { get; init; }

    /// <summary>See <see cref="GatewaySettings.Volume"/>. Like <see cref="Volume"/>, it counts only without TLS.</summary>
    public string? GatewayVolume { get; init; }

    /// <summary>Why it will not become ready, such as a script that failed. Clients get this at once instead of waiting.</summary>
    public string? Refusal { get; init; }

    /// <summary>Why the compute is not ready, for a client whose wait has timed out.</summary>
    public string? Message { get; init; }

    /// <summary>How many backends PostgreSQL has for roles without reserved connections; 0 while unknown.</summary>
    public int Connections { get; init; }

    /// <summary>What the gateway applies to logins; null while unknown.</summary>
    public LoginPolicy? Policy { get; init; }

    /// <summary>How long it may still say <c>ready</c> after another primary has taken over, ms.</summary>
    public int LeaseMs { get; init; }

    /// <summary>How the gateway pools its backends; null: it does not.</summary>
    public PoolPolicy? Pool { get; init; }

    /// <summary>Which reads the gateway may send to replicas. A branch has none.</summary>
    public GatewayReads Reads { get; init; }

    /// <summary>Whether it traces commits, and so takes <c>redoubt.trace_commits</c>. Release 0.4.0 must not get that setting.</summary>
    public bool TracesCommits { get; init; }
}
