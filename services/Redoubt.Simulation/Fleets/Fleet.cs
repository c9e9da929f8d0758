using System.Numerics;
using Redoubt.Orchestration.Pools;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Simulation.Fleets;

/// <summary>A model of a large pool for its planner: which node has which copy. There is no data and no protocol.</summary>
internal sealed class Fleet
{
    public const long GiB = 1L << 30;
    private const long DiskBytes = 4096 * GiB, LargestBytes = 200 * GiB;

    /// <summary>The sizes of volumes are log-normal with a median of 1 GiB. This is the standard deviation of their logarithm.</summary>
    private const double Deviation = 1.5;
    private static readonly string[] Zones = ["a", "b", "c"];

    private readonly Dictionary<string, PoolMember> _nodes = [];
    private readonly HashSet<string> _lost = [];

    /// <summary>Places volumes one after the other. Every second one has six copies, and the others three.</summary>
    public Fleet(int nodes, int volumes, Random random)
    {
        AddNodes(nodes);
        var placement = new Placement(Members, overcommit: 1);
        for (int number = 0; number < volumes; number++)
        {
            double normal = Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(Math.Tau * random.NextDouble());
            long bytes = Math.Min((long)(GiB * Math.Exp(Deviation * normal)), LargestBytes);
            long quota = Math.Max(GiB, (long)BitOperations.RoundUpToPowerOf2((ulong)(bytes * 1.25)));
            var volume = Volumes[$"volume-{number}"] = new($"volume-{number}", bytes, quota, new string[number % 2 == 0 ? 6 : 3]);
            int first = Array.IndexOf(Zones, placement.FirstZone(volume.Id));
            for (int copy = 0; copy < volume.Nodes.Length; copy++)
            {
                var wanted = new WantedMove(volume.Id, copy, null, Zones[(first + copy) % Zones.Length], 0, false) { QuotaBytes = quota };
                var placed = new GrantedMove(
                    wanted, placement.Choose(volume.Id, wanted.Zone, quota, []) ?? throw new SimulationException("the pool is full"));
                placement.Count(placed);
                Finish(placed);
            }
        }
    }

    public Dictionary<string, FleetVolume> Volumes { get; } = [];

    /// <summary>The nodes that are not lost.</summary>
    public List<PoolMember> Members => [.. _nodes.Values.Where(node => !IsLost(node.Name))];

    public IEnumerable<WantedMove> Repairs => _lost.SelectMany(node => _nodes[node].Status.Tenants).Select(tenant => MoveOf(tenant, false));

    /// <summary>The moves that would even out the pool: up to 100 in each zone, which is more than can start at once.</summary>
    public IEnumerable<WantedMove> Evening => Members.GroupBy(node => node.Zone)
        .SelectMany(zone => new Placement([.. zone], overcommit: 1).WorthMoving().Take(100)).Select(tenant => MoveOf(tenant, true));

    public bool IsLost(string node) => _lost.Contains(node);

    public void Lose(IEnumerable<string> nodes) => _lost.UnionWith(nodes);

    public void AddNodes(int count)
    {
        foreach (int number in Enumerable.Range(_nodes.Count, count))
        {
            _nodes[$"node-{number}"] = new($"node-{number}", Zones[number % Zones.Length], new NodeStatus { TotalBytes = DiskBytes });
        }
    }

    /// <summary>Completes a move: the copy is added to its new node, and removed from the old one.</summary>
    public void Finish(GrantedMove granted)
    {
        var (move, volume) = (granted.Move, Volumes[granted.Move.Volume]);
        if (volume.Nodes.Contains(granted.To) || _nodes[granted.To].Zone != move.Zone)
        {
            throw new SimulationException($"{granted.To} may not have copy {move.Copy} of {volume.Id}");
        }

        var tenant = new TenantStatus
        {
            Id = new() { Volume = volume.Id },
            Index = (uint)move.Copy,
            UsedBytes = (ulong)volume.Bytes,
            QuotaBytes = (ulong)volume.QuotaBytes,
        };
        _nodes.GetValueOrDefault(move.From ?? "")?.Status.Tenants.Remove(tenant);
        volume.Nodes[move.Copy] = granted.To;
        _nodes[granted.To].Status.Tenants.Add(tenant);
    }

    /// <summary>The least and the most that any node has of an amount, as a ratio to the mean of its zone.</summary>
    public (double Least, double Most) Spread(Func<TenantStatus, double> amount)
    {
        var parts = Members.GroupBy(node => node.Zone, node => node.Status.Tenants.Sum(amount))
            .SelectMany(zone => zone.Select(sum => sum / zone.Average())).ToList();
        return (parts.Min(), parts.Max());
    }

    private WantedMove MoveOf(TenantStatus tenant, bool isOptional)
    {
        var volume = Volumes[tenant.Id.Volume];
        var from = _nodes[volume.Nodes[tenant.Index]];
        int spare = volume.Nodes.Count(node => !IsLost(node)) - VolumeShape.ForCopies(volume.Nodes.Length).WriteQuorum;
        return new(volume.Id, (int)tenant.Index, from.Name, from.Zone, spare, IsLost(from.Name))
        {
            QuotaBytes = volume.QuotaBytes,
            UsedBytes = volume.Bytes,
            IsOptional = isOptional,
        };
    }
}
