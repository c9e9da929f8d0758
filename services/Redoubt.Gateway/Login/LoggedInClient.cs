using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>A client that has logged in.</summary>
internal sealed record LoggedInClient(Connection Connection, CancelKey Key, BackendConnector Connector);
