using Redoubt.Control.Gateway;

namespace Redoubt.Gateway.Routing;

/// <summary>The roles and rules with which a gateway authenticates the clients of a sleeping database whose agent is gone.</summary>
/// <param name="Agent">The primary that fell asleep.</param>
internal sealed record KeptLogins(string Agent, long Epoch, Logins Logins, LoginPolicy Policy);
