using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>The health of a volume that has a claim in a pool, as its cluster sees it.</summary>
/// <param name="Disks">The disks of each copy, by index.</param>
/// <param name="Complete">The names of the holders that vote, and have all WAL, pages, branches and snapshots.</param>
internal sealed record PoolVolume(DatabaseCluster Cluster, string Id, IReadOnlyList<CopyDisks> Disks, IReadOnlySet<string> Complete)
{
    /// <summary>False for a kept volume that is stopped.</summary>
    public bool Runs { get; init; } = true;

    /// <summary>A move's successor runs, so a joint configuration may begin at any time. A pending successor does not count.</summary>
    public bool IsMoving { get; init; }

    public int Spare => (Runs ? Complete.Count : Disks.Count) - VolumeShape.ForCopies(Disks.Count).WriteQuorum;

    /// <summary>Judges a volume by its pods' reports. Returns null if it is only reserved, or has never had a database.</summary>
    public static PoolVolume? Of(
        DatabaseCluster cluster, VolumeLedger volume, IReadOnlyList<V1Pod> pods, IReadOnlyDictionary<string, PodReport> reports)
    {
        bool isPresent = volume.Generation >= Names.StorageGeneration(cluster);
        if (volume.IsReserved() || (isPresent && !PlanDraft.HadDatabase(cluster.Status)))
        {
            return null;
        }

        var shape = VolumeShape.ForCopies(cluster.Spec.Storage.Copies, ClaimBuilder.GroupsOf(volume.Claims[0]) ?? 1);
        var disks = CopyDisks.Of(cluster.Name(), volume.Generation, shape.Copies, volume.Claims, pods);
        var lagging = (isPresent ? reports.GetValueOrDefault(cluster.Status!.Primary ?? "")?.Lagging() ?? [] : [])
            .ToLookup(segment => segment.Name, segment => segment.Group);
        var copies = disks.Select((disk, index) => new CopyState(
            index, disk.Holder, null, null, pods.FirstOrDefault(pod => pod.Name() == disk.Holder), reports.GetValueOrDefault(disk.Holder),
            lagging[StorageEnvironment.NameOf(index)].ToHashSet()))
            .Select(copy => copy with { IsReady = copy.Pod?.IsReady() == true }).ToList();
        var inventory = new Inventory(
            copies.ConvertAll(copy => new InventoryCopy(copy.Name, null, copy.Answers ? copy.Report!.Storage : null)), shape.WriteQuorum);
        var complete = copies.Where(copy => copy.IsComplete(shape.Groups) && CopyMove.Votes(copy) && !inventory.Lacks(copy.Index)
            && copy.Segment(0)?.Shards?.IsCopying != true);
        return new PoolVolume(cluster, volume.Id, disks, complete.Select(copy => copy.Name).ToHashSet())
        {
            IsMoving = pods.Any(pod => pod.Status?.Phase == "Running" && disks.Exists(disk => disk.Successor == pod.Name())),
            Runs = copies.Exists(copy => copy.Pod is not null),
        };
    }
}
