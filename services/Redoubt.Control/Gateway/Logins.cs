namespace Redoubt.Control.Gateway;

/// <summary>Agent to gateway: how every role logs in while the database sleeps. It precedes each state <c>sleeping</c>.</summary>
/// <param name="Roles">The roles that may log in.</param>
/// <param name="Others">The rules for any other name.</param>
public sealed record Logins(IReadOnlyList<RoleLogin> Roles, IReadOnlyList<HbaRule> Others) : LinkMessage;
