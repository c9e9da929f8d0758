namespace Redoubt.Control.Gateway;

/// <summary>Operator to a shared gateway, on its link port: all clusters that it serves.</summary>
/// <param name="Tenants">A cluster that is left out loses its sessions.</param>
internal sealed record TenantList(IReadOnlyList<ListedTenant> Tenants) : LinkMessage
{
    /// <summary>The most orders in a list, and the most logins in an answer. It keeps both within a message.</summary>
    public const int MaxCarried = 32;

    /// <summary>The logins of a cluster must fit into a Secret.</summary>
    public const int MaxLoginsBytes = 900_000;
}
