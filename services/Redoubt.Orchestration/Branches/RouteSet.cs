using Redoubt.Control.Gateway;

namespace Redoubt.Orchestration.Branches;

/// <summary>A list of branch routes, serialized and hashed for the gateways.</summary>
internal sealed class RouteSet
{
    public RouteSet(IEnumerable<BranchRoute> routes)
    {
        var list = new RouteList([.. routes.OrderBy(route => route.Name, StringComparer.Ordinal)]);
        Body = list.ToJson();
        Hash = RouteList.Hash(Body);
        Volumes = list.Routes.Where(route => route.Refusal is null).ToDictionary(route => route.Name, route => route.Volume);
    }

    public byte[] Body { get; }

    public string Hash { get; }

    /// <summary>The volumes of the routes that admit clients, by branch name.</summary>
    public Dictionary<string, string> Volumes { get; }
}
