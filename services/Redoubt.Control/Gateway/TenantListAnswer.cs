namespace Redoubt.Control.Gateway;

/// <summary>A shared gateway's answer to a <see cref="TenantList"/>.</summary>
/// <param name="Tenants">The clusters whose order the gateway has, by name.</param>
internal sealed record TenantListAnswer(string Gateway, IReadOnlyDictionary<string, ServedTenant> Tenants) : LinkMessage;
