using Redoubt.Control.Resources;

namespace Redoubt.Control.Status;

/// <summary>The <c>/status</c> document of a gateway.</summary>
public sealed record GatewayReport
{
    /// <summary>The most entries of <see cref="Pools"/>, and of <see cref="Pinned"/>.</summary>
    public const int MaxListed = 100;

    public string? Name { get; init; }

    /// <summary>One of <see cref="ProcessStates"/>: starting, ready or stopping.</summary>
    public string? State { get; init; }

    /// <summary>What is wrong; empty when all is well.</summary>
    public string? Message { get; init; }

    /// <summary>The number of clients that have logged in.</summary>
    public int Sessions { get; init; }

    /// <summary>Name of the cluster's primary; null while no agent is linked.</summary>
    public string? Primary { get; init; }

    /// <summary>The routes for which a client waits and no agent is linked; the cluster itself is the empty name.</summary>
    public IReadOnlyList<string>? Wanted { get; init; }

    /// <summary><see cref="Gateway.RouteList.Hash"/> of the route list in force; null until the gateway has received one.</summary>
    public string? RoutesHash { get; init; }

    /// <summary>The nonce that the signature of the next <see cref="Gateway.RouteList"/> must cover.</summary>
    public string? RoutesNonce { get; init; }

    /// <summary>For <c>/status?wait=S&amp;seen=VERSION</c>. It changes with <see cref="Wanted"/>, each list, and a restart.</summary>
    public string? Version { get; init; }

    /// <summary>The connection pools, ordered by waiting sessions and then by sessions, the most first; null without pooling.</summary>
    public IReadOnlyList<PoolReport>? Pools { get; init; }

    /// <summary>The sessions that have been pinned the longest; null without pooling. <see cref="PoolReport.Pinned"/> counts all.</summary>
    public IReadOnlyList<PinnedSession>? Pinned { get; init; }

    /// <summary>Where reads have gone; null if the gateway is configured to send all reads to the primary.</summary>
    public ReadsReport? Reads { get; init; }

    /// <summary>The sums of the pools that do not fit into <see cref="Pools"/>, without names; null when all do.</summary>
    public PoolReport? OtherPools { get; init; }
}
