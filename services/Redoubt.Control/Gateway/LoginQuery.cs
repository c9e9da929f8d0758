namespace Redoubt.Control.Gateway;

/// <summary>Gateway to a ready agent: how a role logs in now.</summary>
/// <param name="Role">The name in the startup packet.</param>
public sealed record LoginQuery(long Id, string Role) : LinkMessage;
