namespace Redoubt.Control.Gateway;

/// <summary>A shared gateway's answer to a <see cref="TenantList"/>.</summary>
/// <param name="Tenants">By name, those whose order it has.</param>
internal sealed record TenantListAnswer(string Gateway, IReadOnlyDictionary<string, ServedTenant> Tenants) : LinkMessage;
