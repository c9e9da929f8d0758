using System.Security.Cryptography;
using System.Text;
using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Pools;

/// <summary>Decides which node of a pool gets a copy, without I/O (docs/decisions/0279).</summary>
/// <param name="nodes">Those that may get copies.</param>
/// <param name="overcommit">The quotas on a node may add up to so many times its disk.</param>
internal sealed class Placement(IReadOnlyList<PoolMember> nodes, int overcommit)
{
    /// <summary>So empty databases spread by their number.</summary>
    private const long LeastWeight = 1L << 30;

    /// <summary>The zone for copy 0 of a new volume. That copy archives, so each zone gets as many.</summary>
    public string? FirstZone(string volume) => nodes.GroupBy(node => node.Zone)
        .OrderBy(zone => zone.Sum(node => node.Status.Tenants.Count(tenant => tenant.Index == 0))).ThenBy(zone => Lot(volume, zone.Key))
        .FirstOrDefault()?.Key;

    /// <summary>The node of a zone with the most room that has no copy of the volume; null: none can take it.</summary>
    /// <param name="volume">Its id.</param>
    /// <param name="zone">A copy never changes its zone.</param>
    /// <param name="quota">Bytes; 0: none.</param>
    /// <param name="taken">Nodes that have, or are about to get, a copy of which they may not know.</param>
    public string? Choose(string volume, string zone, long quota, IReadOnlyCollection<string> taken) => nodes
        .Where(node => node.Zone == zone && !taken.Contains(node.Name) && MayGet(node, volume, quota))
        .OrderByDescending(Room).ThenBy(node => Lot(volume, node.Name)).FirstOrDefault()?.Name;

    /// <summary>Whether a node can promise a volume a quota, beside those of its other tenants.</summary>
    public bool Fits(PoolMember node, string volume, long quota) => quota == 0 || quota <= (overcommit * (long)node.Status.TotalBytes)
        - node.Status.Tenants.Where(tenant => tenant.Id.Volume != volume).Sum(Promised);

    /// <summary>Copies whose move to the node that <see cref="Choose"/> gives would even their zone out, the most useful first.</summary>
    public IEnumerable<TenantStatus> WorthMoving()
    {
        var rooms = nodes.ToDictionary(node => node.Name, Room);
        return nodes.OrderBy(node => rooms[node.Name]).SelectMany(from => from.Status.Tenants.Where(tenant => nodes.Any(to =>
            to.Zone == from.Zone && rooms[to.Name] - rooms[from.Name] >= 2 * Weight(tenant)
            && MayGet(to, tenant.Id.Volume, (long)tenant.QuotaBytes))));
    }

    private static long Promised(TenantStatus tenant) => (long)Math.Max(tenant.QuotaBytes, tenant.UsedBytes);

    private static long Weight(TenantStatus tenant) => Math.Max(Promised(tenant), LeastWeight);

    private static long Room(PoolMember node) => (long)node.Status.TotalBytes - node.Status.Tenants.Sum(Weight);

    /// <summary>Breaks ties differently for each volume, so that the peers of one node's copies are on many nodes.</summary>
    private static int Lot(string volume, string place) => BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes(volume + place)));

    private bool MayGet(PoolMember node, string volume, long quota) => node.Status.DiskMessage.Length == 0
        && node.Status.Tenants.All(tenant => tenant.Id.Volume != volume) && Fits(node, volume, quota);
}
