namespace Redoubt.Gateway.Startup;

/// <summary>
/// The parts of a user name at the port for all branches: <c>ROLE.BRANCH</c>, or <c>ROLE.BRANCH.CLUSTER.NAMESPACE</c> at a shared gateway.
/// Only a role's name can have a dot.
/// </summary>
/// <param name="Cluster"><c>NAMESPACE/NAME</c>; null: the user name has none.</param>
internal sealed record BranchUser(string Role, string Branch, string? Cluster)
{
    /// <param name="named">The branch that the server name or an option selects. A user name that ends otherwise is only a role.</param>
    /// <param name="serves">Whether the gateway has a cluster of that name.</param>
    /// <returns>Null: it selects nothing.</returns>
    public static BranchUser? Read(string user, string? named, Func<string, bool> serves)
    {
        var selected = user.Split('.') switch
        {
            [_, .., var branch, var name, var ns] labels when serves($"{ns}/{name}") =>
                new BranchUser(string.Join('.', labels[..^3]), branch, $"{ns}/{name}"),
            [_, .., var branch] labels => new BranchUser(string.Join('.', labels[..^1]), branch, null),
            _ => null,
        };
        return selected is { Branch.Length: > 0 } && (named is null || selected.Branch == named) ? selected : null;
    }
}
