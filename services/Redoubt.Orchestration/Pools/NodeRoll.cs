namespace Redoubt.Orchestration.Pools;

/// <summary>
/// Decides which outdated node of a pool restarts now, without I/O: one at a time, and only when each of its tenants is complete on all
/// other copies. So no volume misses two copies through a roll. A volume of one copy has no other, and pauses while its node restarts.
/// </summary>
internal static class NodeRoll
{
    /// <param name="nodes">All nodes of the pool, in the order in which they should restart.</param>
    /// <param name="volumes">The volumes whose copies should run, parked ones too. A stopped cluster has nothing to lose.</param>
    public static Step Next(IReadOnlyList<Node> nodes, IReadOnlyCollection<Volume> volumes)
    {
        var outdated = nodes.Where(node => node.IsOutdated).ToList();
        if (outdated.Count == 0)
        {
            return new Step(null, null);
        }

        // A build that cannot start must not reach a second node.
        if (nodes.FirstOrDefault(node => !node.IsOutdated && !node.IsUp) is { } starting)
        {
            return new Step(null, $"{starting.Name} to start");
        }

        // An outdated node that is down serves nothing, and the restart may repair it.
        if (outdated.Find(node => !node.IsUp) is { } down)
        {
            return new Step(down.Name, null);
        }

        return outdated.Find(node => Obstacle(node, volumes) is null) is { } next
            ? new Step(next.Name, null) : new Step(null, Obstacle(outdated[0], volumes));
    }

    private static string? Obstacle(Node node, IEnumerable<Volume> volumes)
    {
        foreach (var volume in volumes.Where(volume => volume.Copies.Any(copy => copy.Node == node.Name)))
        {
            if (volume.IsMoving)
            {
                return $"the move of a copy of {volume.Name} to end";
            }

            if (volume.Copies.FirstOrDefault(copy => copy.Node != node.Name && !copy.IsComplete) is { } weak)
            {
                return $"copy {weak.Index} of {volume.Name}{(weak.Node is null ? "" : $" on {weak.Node}")} to be complete";
            }
        }

        return null;
    }

    /// <param name="IsOutdated">False as soon as its restart is ordered.</param>
    /// <param name="IsUp">False from then until the new process answers. An outdated node that is not up restarts unchecked.</param>
    internal sealed record Node(string Name, bool IsOutdated, bool IsUp);

    /// <param name="Name">The name of the volume's cluster, for the message.</param>
    /// <param name="Copies">All copies that the volume should have. A copy that is moving is listed in both places.</param>
    /// <param name="IsMoving">Three copies tolerate no failure in the joint phase of a move.</param>
    internal sealed record Volume(string Name, IReadOnlyList<Copy> Copies, bool IsMoving = false);

    /// <param name="Node">Null: it is not in this pool.</param>
    /// <param name="IsComplete">Reported by its node's present process, for all groups and branches.</param>
    internal sealed record Copy(int Index, string? Node, bool IsComplete);

    /// <summary>The node to restart now, or the reason to wait. Both are null when no node is outdated.</summary>
    /// <param name="WaitsFor">Completes "Waiting for".</param>
    internal sealed record Step(string? Restart, string? WaitsFor);
}
