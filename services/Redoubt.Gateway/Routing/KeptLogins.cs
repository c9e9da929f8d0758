using Redoubt.Control.Gateway;

namespace Redoubt.Gateway.Routing;

/// <summary>What lets a gateway judge the clients of a database whose agent is gone.</summary>
/// <param name="Agent">The primary that fell asleep.</param>
/// <param name="Epoch">Its epoch.</param>
/// <param name="Logins">Its roles.</param>
/// <param name="Policy">Its parameters.</param>
internal sealed record KeptLogins(string Agent, long Epoch, Logins Logins, LoginPolicy Policy);
