using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>Stored data that has neither an object nor a deletion order. It is reported and never deleted automatically.</summary>
/// <param name="What">For example <c>branch pr-1</c>.</param>
internal sealed record Orphan(string What, string Command)
{
    public static Orphan Of(VolumeLedger volume, StoredSnapshot snapshot) =>
        new($"snapshot {snapshot.ObjectName}", volume.Command(VolumeLedger.SnapshotOrder + snapshot.Pin));

    /// <summary>A deleted snapshot whose reader has not come back from the backup.</summary>
    public static Orphan WithoutReader(VolumeLedger volume, StoredSnapshot snapshot) => new(
        $"deleted snapshot {snapshot.ObjectName}, which an absent cluster was copying",
        volume.AnnotateCommand($"{VolumeLedger.ReaderMark}{snapshot.Pin}-"));

    /// <summary>The kept volumes that no DatabaseSnapshot refers to.</summary>
    public static IEnumerable<Orphan> Volumes(ClusterSnapshot seen) => VolumeLedger.Of(seen.Cluster.Name(), seen.Claims)
        .Where(v => v.Generation < Names.StorageGeneration(seen.Cluster) && seen.Snapshots?.All(s => s.Status?.VolumeId != v.Id) == true)
        .Where(v => !v.IsReleased && !v.IsDiscardedBy(seen.Cluster))
        .Select(v => new Orphan($"kept volume {v.Id}", v.Command(VolumeLedger.VolumeOrder + v.Id)));

    /// <summary>The slots of change streams, among all slots of a primary, that no ChangeStream has.</summary>
    public static IEnumerable<Orphan> Slots(DatabaseCluster cluster, IEnumerable<string> slots, IEnumerable<ChangeStream> streams) => slots
        .Where(slot => slot.StartsWith(StreamDefinition.SlotPrefix, StringComparison.Ordinal)).Except(streams.Select(StreamIdentity.Slot))
        .Select(slot => new Orphan(
            $"replication slot {slot}",
            $"kubectl redoubt psql {cluster.Name()} -n {cluster.Namespace()} --superuser -- "
            + $"-c \"SELECT pg_drop_replication_slot('{slot}')\" -c \"DROP PUBLICATION IF EXISTS {slot}\""));
}
