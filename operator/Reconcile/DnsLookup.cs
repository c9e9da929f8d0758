using System.Net;

namespace Redoubt.Operator.Reconcile;

/// <summary>Resolves a host name as a pod does.</summary>
/// <exception cref="System.Net.Sockets.SocketException">The name is unknown, or no server answers.</exception>
public delegate Task<IPAddress[]> DnsLookup(string host, CancellationToken cancel);
