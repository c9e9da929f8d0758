using System.Security.Cryptography;
using System.Text;
using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Pools;

/// <summary>Decides which node of a pool gets a copy, without I/O (docs/decisions/0279).</summary>
/// <param name="nodes">The nodes that may receive copies. Their tenants are read once; <see cref="Count"/> adds later ones.</param>
/// <param name="overcommit">The quotas on a node may add up to so many times its disk.</param>
internal sealed class Placement(IReadOnlyList<PoolMember> nodes, int overcommit)
{
    private readonly Dictionary<string, NodeLoad> _loads = nodes.ToDictionary(node => node.Name, node => new NodeLoad(node));

    /// <summary>Chooses the zone for copy 0 of a new volume. Copy 0 archives, so the zone with the fewest such copies gets it.</summary>
    public string? FirstZone(string volume) => _loads.Values.GroupBy(load => load.Node.Zone)
        .OrderBy(zone => zone.Sum(load => load.Archivers)).ThenBy(zone => Lot(volume, zone.Key)).FirstOrDefault()?.Key;

    /// <summary>The node of a zone with the most room that has no copy of the volume; null: none can take it.</summary>
    /// <param name="zone">A copy never changes its zone.</param>
    /// <param name="quota">Bytes; 0: none.</param>
    /// <param name="taken">Nodes that have, or are about to get, a copy of which they may not know.</param>
    public string? Choose(string volume, string zone, long quota, IReadOnlyCollection<string> taken) =>
        Best(volume, In(zone).Where(load => !taken.Contains(load.Node.Name) && MayGet(load, volume, quota)));

    /// <summary>The same for a move, among the nodes that are not busy.</summary>
    public string? Choose(WantedMove move, IReadOnlySet<string> busy)
    {
        var targets = In(move.Zone)
            .Where(to => to.Node.Name != move.From && !move.Taken.Contains(to.Node.Name) && MayGet(to, move.Volume, move.QuotaBytes));
        return Best(move.Volume, (move.IsOptional ? Worthwhile(move, targets) : targets).Where(to => !busy.Contains(to.Node.Name)));
    }

    /// <summary>A sentence for each node of a zone whose disk is too full for a new copy.</summary>
    public IEnumerable<string> FullIn(string zone) => In(zone).Select(load => load.Node).Where(node => node.Status.DiskMessage.Length > 0)
        .Select(node => $"{node.Name}: {node.Status.DiskMessage}. ");

    /// <summary>Bytes that a move's source has left; 0 if it gets no copies.</summary>
    public long RoomAtSource(WantedMove move) => SourceOf(move)?.Room ?? 0;

    /// <summary>Makes later choices count a copy that its node may not list yet. A new copy is a move without a source.</summary>
    public void Count(GrantedMove granted)
    {
        _loads.GetValueOrDefault(granted.To)?.Add(granted.Move.Volume, granted.Move.Copy, Promise(granted.Move));
        SourceOf(granted.Move)?.Leave(granted.Move.Volume);
    }

    /// <summary>Whether a node can promise a volume a quota, beside those of its other tenants.</summary>
    public bool Fits(PoolMember node, string volume, long quota) => Fits(_loads.GetValueOrDefault(node.Name) ?? new(node), volume, quota);

    /// <summary>Bytes that the nodes can still promise as quotas, all together. A full node promises nothing.</summary>
    public decimal Unpromised() => _loads.Values.Where(load => load.Node.Status.DiskMessage.Length == 0)
        .Sum(load => Math.Max(0, (overcommit * (decimal)load.Node.Status.TotalBytes) - load.PromisedBeside("")));

    /// <summary>Copies whose move to the node with the most room would even their zone out, the most useful first.</summary>
    public IEnumerable<TenantStatus> WorthMoving() => _loads.Values.OrderBy(load => load.Room).SelectMany(from =>
        from.Node.Status.Tenants.Where(tenant => In(from.Node.Zone).Any(to =>
            Evens(from, to, NodeLoad.Promise(tenant)) && MayGet(to, tenant.Id.Volume, (long)tenant.QuotaBytes))));

    private static long Promise(WantedMove move) => Math.Max(move.QuotaBytes, move.UsedBytes);

    private static bool Evens(NodeLoad from, NodeLoad to, long promise) => to.Room - from.Room >= 2 * NodeLoad.Weight(promise);

    private static string? Best(string volume, IEnumerable<NodeLoad> loads) =>
        loads.OrderByDescending(load => load.Room).ThenBy(load => Lot(volume, load.Node.Name)).FirstOrDefault()?.Node.Name;

    /// <summary>Breaks ties differently for each volume, so that the peers of one node's copies are on many nodes.</summary>
    private static int Lot(string volume, string place) => BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes(volume + place)));

    private IEnumerable<NodeLoad> In(string zone) => _loads.Values.Where(load => load.Node.Zone == zone);

    /// <summary>A node that is nearer to the source than to the emptiest one would have to pass the copy on.</summary>
    private List<NodeLoad> Worthwhile(WantedMove move, IEnumerable<NodeLoad> targets)
    {
        if (SourceOf(move) is not { } from || targets.Where(to => Evens(from, to, Promise(move))).ToList() is not [_, ..] evening)
        {
            return [];
        }

        long halfway = (from.Room + evening.Max(to => to.Room)) / 2;
        return evening.FindAll(to => to.Room >= halfway);
    }

    private NodeLoad? SourceOf(WantedMove move) => move.From is null ? null : _loads.GetValueOrDefault(move.From);

    private bool Fits(NodeLoad load, string volume, long quota) =>
        quota == 0 || quota <= (overcommit * (long)load.Node.Status.TotalBytes) - load.PromisedBeside(volume);

    private bool MayGet(NodeLoad load, string volume, long quota) =>
        load.Node.Status.DiskMessage.Length == 0 && !load.Has(volume) && Fits(load, volume, quota);
}
