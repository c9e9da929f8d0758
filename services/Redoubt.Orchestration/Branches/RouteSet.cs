using Redoubt.Control.Gateway;

namespace Redoubt.Orchestration.Branches;

/// <summary>A list of routes as gateways are sent it.</summary>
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

    /// <summary>Of the routes that admit clients, by name.</summary>
    public Dictionary<string, string> Volumes { get; }
}
