using System.Net;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Startup;

namespace Redoubt.Gateway.Hosting;

/// <summary>A client whose startup packet has selected a cluster.</summary>
/// <param name="Client">Its connection.</param>
/// <param name="Address">Where it comes from.</param>
/// <param name="Opening">What it has sent.</param>
/// <param name="Startup">The same, parsed.</param>
/// <param name="NamedBranch">The branch that its server name or its port selects; null: none.</param>
internal sealed record Arrival(Connection Client, IPAddress Address, Opening Opening, StartupPacket Startup, string? NamedBranch);
