using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Pools;
using Redoubt.Processes;

namespace Redoubt.Local.Pools;

/// <summary>Finds the nodes for a local cluster's copies in the pool that its spec asks for.</summary>
internal static class ClusterPlacement
{
    /// <summary>Before a start: places the copies of a cluster that has no storage yet, and checks those of one that has.</summary>
    /// <exception cref="CliException">Its pool does not run, or has no room for it.</exception>
    public static async Task<ClusterSpec> PrepareAsync(ClusterSpec spec, ClusterPaths paths, CancellationToken cancellation)
    {
        new FolderOwnership(paths, spec).Require();
        var down = spec.Disks.Select(disk => spec.Placements?.GetValueOrDefault(disk)?.Pool).OfType<string>()
            .Where(pool => PoolSupervisor.PidOf(new(pool)) is null).ToList();
        if (spec.Copies - down.Count < spec.WriteQuorum)
        {
            throw PoolSupervisor.NotRunning(new(down[0]));
        }

        // Only a cluster that wants a pool and has no storage yet is placed here. Existing copies move after the start.
        if (spec.StoragePool is null || spec.Placements is not null || spec.Kept is not null || File.Exists(paths.For(spec).Membership)
            || spec.Disks.Any(disk => VolumeFolders.DataIn(paths.Process(disk), spec.VolumeFolder).Any()))
        {
            return spec;
        }

        try
        {
            var placement = await ReadAsync(spec, cancellation);
            spec = spec with { FirstZone = Math.Max(0, Array.IndexOf(ClusterDefinition.Zones, placement.FirstZone($"{spec.Volume}"))) };
            var chosen = Choose(spec, placement, Enumerable.Range(0, spec.Copies), isNew: spec.RestoredFrom is null);
            return spec with { Placements = spec.Disks.Zip(chosen).ToDictionary() };
        }
        catch (CliException e) when (spec.RestoredFrom is not null)
        {
            // A restore does not fail for lack of room, because the cluster or branch that it replaces has stopped already.
            Console.Error.WriteLine($"Warning: {spec.Name} gets dedicated storage. {e.Message}");
            return spec with { StoragePool = null, StorageSizeBytes = null };
        }
    }

    /// <summary>The copies that are not where the spec wants them, or are on a node that is being drained.</summary>
    public static List<int> Misplaced(ClusterSpec spec) =>
    [
        .. spec.Disks.Select(disk => spec.Placements?.GetValueOrDefault(disk)).Index()
            .Where(copy => copy.Item?.Pool != spec.StoragePool
                || (copy.Item is { } at && new PoolPaths(at.Pool).Load().Node(at.Node).IsDraining))
            .Select(copy => copy.Index),
    ];

    /// <summary>Chooses a new place for each given copy, on the named node if there is one. Empty if the spec wants no pool.</summary>
    public static async Task<List<DiskPlacement>> ChooseAsync(
        ClusterSpec spec, IEnumerable<int> copies, CancellationToken cancellation, string? node = null) =>
        spec.StoragePool is null ? [] : Choose(spec, await ReadAsync(spec, cancellation, node), copies);

    /// <exception cref="CliException">One of the cluster's nodes has no room for its quota.</exception>
    public static async Task RequireRoomAsync(ClusterSpec spec, CancellationToken cancellation)
    {
        using var client = new PoolClient(new(spec.StoragePool!));
        var members = await client.MembersAsync(cancellation);
        var placement = new Placement(members, client.Spec.Overcommit);
        var own = NodesOf(spec);
        if (members.Find(node => own.Contains(node.Name) && !placement.Fits(node, $"{spec.Volume}", spec.StorageSizeBytes ?? 0)) is { } one)
        {
            throw new CliException(
                $"{one.Name} has no room for a size of {spec.StorageSizeBytes >> 20} MiB",
                "choose a smaller one, or allow more with "
                + $"./redoubt storage-pool up {new PoolPaths(spec.StoragePool!).Options} --overcommit N");
        }
    }

    /// <summary>Has a running cluster move its copies, one after the other, until all are where they shall be.</summary>
    /// <returns>Whether any has moved.</returns>
    /// <exception cref="CliException">One cannot move. The cluster serves from where they are.</exception>
    public static async Task<bool> MoveAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        bool hasMoved = false;
        while (ClusterSpec.Load(paths.Spec) is { IsPooled: true } spec
            && (spec.Placements?.Keys.Except(spec.Disks).Any() == true || Misplaced(spec).Count > 0)
            && (await ControlClient.AskAsync(paths, new ControlRequest.MoveOne(), cancellation)).Done is { } done)
        {
            Console.WriteLine($"{spec.Name}: {done}");
            hasMoved = true;
        }

        return hasMoved;
    }

    /// <summary>Removes the placements of disks that no volume uses and that hold no claim file.</summary>
    public static ClusterSpec Prune(ClusterSpec spec, ClusterPaths paths)
    {
        var used = (spec.Kept ?? []).SelectMany(kept => kept.In(spec).Disks).Concat(spec.Disks)
            .Concat(TenantClaims.All(paths).Select(each => paths.NameOf(each.Folder))).ToHashSet();
        var left = spec.Placements?.Where(disk => used.Contains(disk.Key)).ToDictionary();
        return spec with { Placements = left is { Count: > 0 } ? left : null };
    }

    /// <summary>The nodes of the cluster's pool on which it has a disk, or is about to get one.</summary>
    public static List<string> NodesOf(ClusterSpec spec) =>
        [.. spec.Placements?.Values.Where(disk => disk.Pool == spec.StoragePool).Select(disk => disk.Node) ?? []];

    private static async Task<Placement> ReadAsync(ClusterSpec spec, CancellationToken cancellation, string? node = null)
    {
        using var client = new PoolClient(new(spec.StoragePool!));
        var members = await client.MembersAsync(cancellation);
        return new Placement(members.FindAll(member => node is null || member.Name == node), client.Spec.Overcommit);
    }

    private static List<DiskPlacement> Choose(ClusterSpec spec, Placement placement, IEnumerable<int> copies, bool isNew = false)
    {
        var taken = NodesOf(spec);
        var chosen = new List<DiskPlacement>();
        var pool = new PoolPaths(spec.StoragePool!);
        foreach (string zone in copies.Select(copy => ClusterDefinition.ZoneOf(spec.FirstZone + copy)))
        {
            taken.Add(placement.Choose($"{spec.Volume}", zone, spec.StorageSizeBytes ?? 0, taken) ?? throw new CliException(
                $"The storage pool {pool.Title} has no node in zone {zone} for {spec.Name}: each of its "
                + $"{Plural.Of(spec.Copies, "copy", "copies")} needs another node that runs and has room"
                + $"{(spec.StorageSizeBytes is { } size ? $" for {size >> 20} MiB" : "")}. {string.Concat(placement.FullIn(zone))}"
                + $"Add one with ./redoubt storage-pool add-node {pool.Options} --zone {zone}"
                + (isNew && spec.Copies > 3 ? ", or use --copies 3." : "")));
            chosen.Add(new DiskPlacement(pool.Folder, taken[^1], Guid.NewGuid()));
        }

        return chosen;
    }
}
