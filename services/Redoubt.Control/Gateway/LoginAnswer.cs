namespace Redoubt.Control.Gateway;

/// <summary>Agent to gateway: the answer to a <see cref="LoginQuery"/>.</summary>
/// <param name="Login">Also for a role that does not exist; null when PostgreSQL could not be asked.</param>
public sealed record LoginAnswer(long Id, RoleLogin? Login) : LinkMessage;
