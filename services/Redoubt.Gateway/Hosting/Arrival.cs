using System.Net;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Startup;

namespace Redoubt.Gateway.Hosting;

/// <summary>A client whose startup packet has selected a cluster.</summary>
/// <param name="NamedBranch">The branch that its server name or its port selects; null: none.</param>
internal sealed record Arrival(Connection Client, IPAddress Address, Opening Opening, StartupPacket Startup, string? NamedBranch);
