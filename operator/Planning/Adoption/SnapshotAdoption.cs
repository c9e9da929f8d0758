using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>
/// Decides which stored snapshot a DatabaseSnapshot adopts when its status names none. If neither member is set, a new snapshot is taken.
/// </summary>
/// <param name="Found">The stored snapshot to adopt, and its volume.</param>
/// <param name="Refusal">The status that says why no snapshot is adopted or taken.</param>
internal sealed record SnapshotAdoption((string Volume, StoredSnapshot Snapshot)? Found = null, DatabaseSnapshotStatus? Refusal = null)
{
    /// <param name="cluster">Its cluster, which has a volume.</param>
    /// <param name="stored">The snapshots of the volumes that have been listed, among them the present one.</param>
    /// <param name="objects">All DatabaseSnapshots of the cluster.</param>
    /// <param name="now">UTC.</param>
    public static SnapshotAdoption Of(
        DatabaseSnapshot snapshot, DatabaseCluster cluster, IReadOnlyList<VolumeLedger> volumes,
        IReadOnlyList<(VolumeLedger Volume, StoredSnapshot Snapshot)> stored, IReadOnlyList<DatabaseSnapshot> objects, DateTime now)
    {
        var (record, name) = (ObjectRecord.On(snapshot), snapshot.Name());

        // A restore or an upgrade that waits for this snapshot needs the present state, never an older snapshot of the same name.
        bool isNew = record.IsNew == true || (record.Snapshot is null && IsAwaitedBy(cluster.Status!, name));
        var matches = stored.Where(
            s => s.Snapshot.Name == Names.StoredSnapshotPrefix + snapshot.Uid() || s.Snapshot.Pin == record.Snapshot?.Pin);
        if (!matches.Any() && !isNew && record.Snapshot is null)
        {
            // Fall back to the name. Version 0.3.0 left deleted snapshots in kept volumes, so several may match. Only one object had the
            // name at a time, so the latest snapshot is the right one.
            matches = stored.Where(
                s => s.Snapshot.ObjectName == name && !s.Volume.IsOrdered(s.Snapshot) && (record.HasPast || s.Snapshot.IsLeftOver != true));
        }

        var (volume, found) = matches.OrderBy(s => s.Volume.Generation).ThenBy(s => s.Snapshot.CreatedUnixMs).LastOrDefault();
        string anew = $"To take a new snapshot under this name: {ObjectRecord.MarkNewCommand("dbsnap", name)}";
        if (!isNew && volumes.FirstOrDefault(MayHoldIt) is { } unlisted)
        {
            return new(Refusal: SnapshotPhases.WaitsFor(
                snapshot, $"Waiting for the storage of the kept volume {unlisted.Id}, which may hold this snapshot. {anew}", now));
        }

        // A user who reuses a name may expect a snapshot of the present, and a restore would then roll back too far. So the user must
        // choose, unless the object was created together with its cluster.
        bool isAsOldAsCluster = snapshot.CreationTimestamp() <= cluster.CreationTimestamp() + ClusterAdoption.Quiet;
        if (found is not null && !record.HasPast && !isAsOldAsCluster && found.Name != Names.StoredSnapshotPrefix + snapshot.Uid())
        {
            return new(Refusal: SnapshotPhases.WaitsFor(
                snapshot,
                $"Storage holds an earlier snapshot of this name. {anew}. To adopt the earlier one: "
                + $"kubectl annotate dbsnap {name} --overwrite {RecordAnnotation.Key}={ObjectRecord.Restored}",
                now));
        }

        if (found is not null)
        {
            return new((volume.Id, found));
        }

        // A user's snapshot of 0.3.0 has no record. The only sign of a backup is that it arrived together with its cluster.
        bool cameWithCluster = ObjectRecord.On(cluster).IsRestored == true && isAsOldAsCluster;
        return isNew || !(record.HasPast || cameWithCluster) ? new() : new(Refusal: SnapshotPhases.NotStored(
            snapshot,
            $"The object comes from a backup, and no volume of {cluster.Name()} holds its snapshot"
            + $"{(record.Snapshot?.Lsn is { } lsn ? $" at {lsn}" : "")}: restore that volume's claims, or delete it. {anew}",
            now));

        // Whether a kept volume whose snapshots are not listed yet could hold this snapshot, or a later one of its name.
        bool MayHoldIt(VolumeLedger kept) => kept.IsUnlisted(cluster) && (record.HasPast || !kept.HasKeptItsObjects(objects))
            && (record.Snapshot is { } saved ? saved.VolumeId == kept.Id : kept.Generation > (volume?.Generation ?? 0));
    }

    private static bool IsAwaitedBy(DatabaseClusterStatus status, string name) =>
        status.Restoring?.Before == name || (status.Upgrade is { Phase: UpgradePhases.Pausing } upgrade && upgrade.Snapshot == name);
}
