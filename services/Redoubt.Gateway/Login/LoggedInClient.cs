using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>A client that has logged in.</summary>
/// <param name="Connection">Its connection.</param>
/// <param name="Key">The cancel key that it was given.</param>
/// <param name="Connector">Opens its next backends.</param>
internal sealed record LoggedInClient(Connection Connection, CancelKey Key, BackendConnector Connector);
