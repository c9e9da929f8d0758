using System.Net;
using Redoubt.Control.Gateway;

namespace Redoubt.Gateway.Routing;

/// <summary>A snapshot of a route's primary.</summary>
/// <param name="State">The agent's last report.</param>
/// <param name="Replaced">Signalled when the link is lost or another agent becomes the primary.</param>
internal sealed record Primary(AgentLink Link, ComputeState State, CancellationToken Replaced)
{
    /// <summary>PostgreSQL's address.</summary>
    public IPEndPoint EndPoint => new(Link.Address, State.Port);
}
