using Redoubt.Control.Gateway;

namespace Redoubt.Gateway.Routing;

/// <summary>What lets a gateway judge the clients of a database whose agent is gone.</summary>
/// <param name="Agent">The primary that fell asleep.</param>
internal sealed record KeptLogins(string Agent, long Epoch, Logins Logins, LoginPolicy Policy);
