using System.Net;

namespace Redoubt.Gateway.Hba;

/// <summary>What pg_hba.conf matches a connection by, besides its user.</summary>
/// <param name="Database">Null for physical replication.</param>
internal sealed record HbaRequest(IPAddress Address, bool Tls, string? Database);
