using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Storage.Rollbacks;
using Redoubt.Storage.Segments;

namespace Redoubt.Simulation.Volume;

/// <summary>Takes snapshots of single disks and restores them, in the cases that docs/concepts/durability.md promises to detect.</summary>
internal sealed class OlderDisks(StorageNodes processes, Issuer issuer, Random random, TimeProvider time)
{
    private readonly Dictionary<StorageNode, DiskSnapshot> _snapshots = [];

    /// <summary>Takes a snapshot of a node's disk, or puts the disk back to its earlier snapshot.</summary>
    /// <returns>True if the disk was put back, which kills the process.</returns>
    public bool Inject(StorageNode node, bool mayDamage)
    {
        if (!_snapshots.TryGetValue(node, out var snapshot) || !snapshot.DiskIds.SequenceEqual(node.DiskIds))
        {
            _snapshots[node] = node.SnapshotDisk();
            return false;
        }

        if (!mayDamage || !issuer.Names(node) || !Enumerable.Range(0, node.DiskIds.Count).All(g => AllKnowBetter(node, snapshot, g)))
        {
            return false;
        }

        processes.Probes.Reach(Goal.DiskPutBack);
        node.PutBack(snapshot);
        return true;
    }

    /// <summary>The network may keep any of them from the disk, so all must know, and must still know after a crash.</summary>
    private bool AllKnowBetter(StorageNode node, DiskSnapshot snapshot, int group)
    {
        var then = MemoryOn(snapshot.Image, group);
        var history = new DiskWitness(then, random, time).History;
        bool KnowsBetter(IEnumerable<Sighting> seen) =>
            seen.Any(s => s.Group == group && s.Disk == snapshot.DiskIds[group] && s.Contradicts(history));

        return (issuer.Seen is not { } recorded || KnowsBetter(recorded)) && processes.Configured.Where(other => other != node)
            .All(other => KnowsBetter(MemoryOn(other.SnapshotDisk().Image, group).Seen.Select(s => s.ToMessage())));
    }

    private DiskMemory MemoryOn(DiskImage image, int group) =>
        SegmentFile.Read(new SimulatedDisk(image, random), $"/data/group-{group}")?.Memory ?? DiskMemory.None;
}
