using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Local.Pools;

/// <summary>Adds and drains the nodes of a running pool. A copy is moved by its cluster's supervisor, the volume's only issuer.</summary>
internal sealed class PoolChanges(PoolPaths paths, CancellationToken cancellation)
{
    /// <summary>Starts a node, and moves copies of running clusters to it until its zone is even.</summary>
    /// <param name="zone">The node's zone; null means the zone with the fewest nodes.</param>
    public async Task AddNodeAsync(string? zone)
    {
        PoolSupervisor.RequireRunning(paths);
        var added = (await paths.ChangeAsync(spec => spec with { Nodes = [.. spec.Nodes, NewNode(spec, zone)] }, cancellation)).Nodes[^1];
        var status = await new PoolLife(paths, cancellation).AwaitNodesAsync();
        if (status.Processes.First(node => node.Name == added.Name) is { Pid: null } failed)
        {
            throw new CliException($"{added.Name} cannot start: {failed.Message}");
        }

        Console.WriteLine($"{added.Name} runs in zone {added.Zone}.");
        await new PoolMoves(paths, cancellation).EvenOutAsync(added.Zone);
    }

    /// <summary>Moves all copies off a node, and removes it. It can be repeated after any failure.</summary>
    /// <exception cref="CliException">A copy is left. The node then keeps serving it, and gets no new one.</exception>
    public async Task DrainAsync(string name)
    {
        PoolSupervisor.RequireRunning(paths);
        var clusters = PoolCluster.All(paths)
            .Select(cluster => (Paths: cluster, Spec: cluster.TryLoad()))
            .Where(each => each.Spec?.Placements?.Values.Any(disk => (disk.Pool, disk.Node) == (paths.Folder, name)) == true).ToList();
        _ = await paths.ChangeAsync(spec => BeginDrain(spec, name, clusters.ConvertAll(each => each.Spec!)), cancellation);
        await new PoolMoves(paths, cancellation).EmptyAsync(name);

        // Each cluster is then asked itself: it ends an interrupted move, waits for its other copies, or says why it cannot move.
        bool haveMoved = true;
        foreach (var (cluster, spec) in clusters)
        {
            haveMoved &= await PoolMoves.TryAsync(spec!.Name, () => ClusterPlacement.MoveAsync(cluster, cancellation));
        }

        await PoolClient.DeliverAsync(paths, cancellation);
        string left = string.Join(", ", new PendingOrders(paths).Remaining(name).Select(id => id.Volume));
        if (!haveMoved || left.Length > 0)
        {
            throw new CliException($"{name} gets no new copies, but is not removed: "
                + (haveMoved ? $"no cluster was found for volume {left}, so start it where it is now" : "see above")
                + ". Then repeat the command.");
        }

        _ = await paths.ChangeAsync(spec => spec.With(spec.Node(name) with { IsRemoved = true }), cancellation);
        Console.WriteLine($"{name} is drained and removed.");
    }

    /// <summary>Deletes a volume's copies that its cluster does not use, or all if no cluster is found. Both need --force.</summary>
    /// <exception cref="CliException">The pool has none, or they may be needed.</exception>
    public async Task DeleteVolumeAsync(string volume, bool force)
    {
        var orders = new PendingOrders(paths);
        var copies = paths.Load().Nodes.SelectMany(node => orders.Remaining(node.Name).Where(id => id.Volume == volume)
            .Select(id => new DiskPlacement(paths.Folder, node.Name, Guid.Parse(id.Placement)))).ToList();
        var owner = copies.Count > 0 ? new PoolOwners(paths).Find(volume) : throw new CliException(
            $"The pool has no volume {UserText.Quote(volume)}", $"./redoubt storage-pool status {paths.Options} lists them.");
        var spec = owner is null ? null : ClusterSpec.Load(owner.Spec);
        var claimed = spec is not null && new FolderOwnership(owner!, spec).Knows(Guid.Parse(volume)) ? spec.Placements?.Values ?? [] : [];
        var unclaimed = copies.ExceptBy(claimed.Select(disk => disk.Id), disk => disk.Id).ToList();
        if (unclaimed.Count == 0 || !force)
        {
            throw new CliException(unclaimed.Count == 0
                ? $"That volume belongs to the cluster in {owner!.Folder}; destroy that with ./redoubt down --destroy"
                : $"No cluster was found for {Plural.Of(unclaimed.Count, "copy", "copies")} of that volume, but its folder may only have "
                    + "been moved, or be outdated. If you are sure that none needs them, add --force.");
        }

        unclaimed.ForEach(disk => orders.Delete(new TenantClaim(disk, Guid.Parse(volume), "", "", 0)));
        await PoolClient.DeliverAsync(paths, cancellation);
        Console.WriteLine($"Deleted {Plural.Of(unclaimed.Count, "copy", "copies")} of volume {volume}.");
    }

    private static int Serving(PoolSpec spec, string zone) => spec.Nodes.Count(node => node.Zone == zone && !node.IsDraining);

    private static PoolNodeSpec NewNode(PoolSpec spec, string? zone) => spec.Present.Count() < PoolLife.MostNodes
        ? PoolLife.NewNode(spec.Nodes.Count, zone ?? ClusterDefinition.Zones.MinBy(each => Serving(spec, each))!)
        : throw new CliException($"A local pool has at most {PoolLife.MostNodes} nodes.");

    private PoolSpec BeginDrain(PoolSpec spec, string name, List<ClusterSpec> clusters)
    {
        var node = spec.Node(name);
        var draining = spec.With(node with { IsDraining = true });
        int needed = clusters.Select(cluster => cluster.Copies / ClusterDefinition.Zones.Length).Append(1).Max();
        if (clusters.FirstOrDefault(cluster => cluster.Copies == 1) is { } single)
        {
            throw new CliException($"{name} has the only copy of {single.Name}, which cannot move", "destroy that cluster first.");
        }

        if (Serving(draining, node.Zone) < needed)
        {
            throw new CliException(
                $"Zone {node.Zone} needs {Plural.Of(needed, "node")} beside {name}",
                $"add one with ./redoubt storage-pool add-node {paths.Options} --zone {node.Zone}");
        }

        return draining;
    }
}
