using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Restores;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning;

/// <summary>
/// A cluster that runs goes back to an earlier moment (<c>spec.restoreTo</c>): find the moment, stop PostgreSQL, keep the present as a <see cref="DatabaseSnapshot"/>, go on with a new volume
/// that is made of that moment. Another number of protection groups (<c>spec.storage.groups</c>) is a new volume too, made of the present. No byte of the old volume changes, and it stays as long as a
/// snapshot of it does. Each step is in the status before the next begins, so whoever plans next goes on there.
/// </summary>
internal static class InPlacePlan
{
    /// <summary>So long an archive may take without a word about it.</summary>
    private static readonly TimeSpan ArchiveDelay = TimeSpan.FromSeconds(20);

    /// <summary>
    /// The cluster as the builders are to see it: with the groups and the generation that its volume has. Claims tell which volume is the
    /// newest when the status was lost with the cluster's object.
    /// </summary>
    public static ClusterSnapshot View(ClusterSnapshot snapshot)
    {
        var cluster = snapshot.Cluster;
        int generation = cluster.Status?.StorageGeneration
            ?? (cluster.Status?.VolumeId is not null ? 1 : snapshot.Claims.Select(c => Names.StorageGeneration(cluster.Metadata.Name, c.Metadata.Name)).Append(1).Max());
        var groups = snapshot.Claims.Where(c => Names.StorageGeneration(cluster.Metadata.Name, c.Metadata.Name) == generation).Select(ClaimBuilder.GroupsOf).FirstOrDefault(g => g is not null);
        if (groups is { } has && has != cluster.Spec.Storage.Groups)
        {
            snapshot = snapshot with { Cluster = With(cluster, has), WantedGroups = cluster.Spec.Storage.Groups };
        }

        if (generation == 1)
        {
            return snapshot;
        }

        var seen = Copy(snapshot.Cluster);
        seen.Status ??= new DatabaseClusterStatus();
        seen.Status.StorageGeneration = generation;
        if (seen.Status.Restore is not { Id: not null } restore)
        {
            return snapshot with { Cluster = seen };
        }

        return snapshot with { Cluster = seen, SourceCluster = VolumeOrigin.Of(seen) is VolumeOrigin.Snapshot ? Earlier(cluster, restore.VolumeId, restore.StorageGeneration, snapshot.Claims) : null };
    }

    /// <summary>A cluster as it was with a volume that it had before; as it is when it has that one now, or has it no more.</summary>
    public static DatabaseCluster WithVolume(DatabaseCluster cluster, string? volumeId, IReadOnlyList<V1PersistentVolumeClaim> claims) =>
        volumeId is null || claims.FirstOrDefault(c => c.Metadata.Label(Names.VolumeLabel) == volumeId) is not { } claim ? cluster
        : volumeId != cluster.Status?.VolumeId ? Earlier(cluster, volumeId, Names.StorageGeneration(cluster.Metadata.Name, claim.Metadata.Name), claims)
        : With(cluster, ClaimBuilder.GroupsOf(claim));

    /// <returns>Whether the cluster goes on as it is; otherwise PostgreSQL is stopped, and the plan is finished with <see cref="Finish"/>.</returns>
    public static bool Plan(PlanDraft draft)
    {
        draft.RestoredTo = draft.OldStatus.RestoredTo;
        var wanted = draft.Spec.RestoreTo;
        if (draft.OldStatus.Restoring is { } decided)
        {
            if (decided.Groups is { } groups ? groups == draft.Snapshot.WantedGroups : wanted?.Id == decided.Id)
            {
                if (BranchHostPlan.AgainstAnotherVolume(draft) is { } branches)
                {
                    draft.Event("RestoreCancelled", $"The cluster stays as it is for now: {branches}", warning: true);
                    return true;
                }

                draft.Restoring = decided;
                return false;
            }

            draft.Event("RestoreCancelled", $"The cluster stays as it is, because spec.{(decided.Groups is null ? "restoreTo" : "storage.groups")} changed before the operation began; {decided.Before} is not needed");
            return true;
        }

        if (draft.OldStatus.VolumeId is null)
        {
            // A cluster that is just made has no past: a manifest that is applied again elsewhere must not put anything back.
            draft.RestoredTo = wanted?.Id;
            return true;
        }

        if (draft.Snapshot.WantedGroups is { } more)
        {
            Regroup(draft, more);
            return true;
        }

        if (wanted is null || wanted.Id == draft.RestoredTo)
        {
            return true;
        }

        if (Hindrance(draft) is { } why)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {why}"));
            return true;
        }

        if ((wanted.Snapshot is null ? InArchive(draft, wanted) : InSnapshot(draft, wanted.Snapshot)) is { } moment)
        {
            moment.Id = wanted.Id;
            Decide(draft, moment);
        }

        return true;
    }

    private static void Regroup(PlanDraft draft, int groups)
    {
        // The new volume's copies hold all pages, on claims of the present size.
        string? divided = draft.OldStatus.PageLayout is null ? null : "every copy must hold all pages first; see status.pageLayout";
        if ((PageLayoutPlan.Refusal(draft.Spec.Storage, groups) ?? divided ?? Hindrance(draft) ?? TooFewNodes(draft)) is { } why)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The change to {Plural.Of(groups, "protection group")} is waiting, and the cluster keeps running with {draft.Groups}: {why}"));
            return;
        }

        Decide(draft, new RestoreStatus { Id = $"groups-{groups}", Groups = groups, VolumeId = draft.VolumeId, Cluster = draft.Name, StorageGeneration = draft.StorageGeneration });
    }

    private static void Decide(PlanDraft draft, RestoreStatus moment)
    {
        moment.Before = $"{draft.Name}-until-{draft.Snapshot.Now.ToString("yyyyMMddHHmmss", CultureInfo.InvariantCulture)}";
        if (draft.Snapshot.Snapshots!.Any(s => s.Metadata.Name == moment.Before))
        {
            moment.Before += $"-{draft.StorageGeneration.ToString(CultureInfo.InvariantCulture)}"; // the second one in a second
        }

        draft.Restoring = moment;
        draft.CheckAgain(TimeSpan.Zero);
    }

    private static string What(RestoreStatus decided) => decided.Groups is { } groups ? $"Changing to {Plural.Of(groups, "protection group")}" : $"Restoring in place to {decided.Lsn}";

    /// <summary>The plan of a cluster whose PostgreSQL has to be stopped, or is.</summary>
    public static ClusterPlan Finish(PlanDraft draft)
    {
        var decided = draft.Restoring!;
        draft.ComputeGeneration = ComputePlan.Newest(draft);
        draft.ChosenComputeImages = draft.OldComputeImages;
        var running = draft.ComputePods.Concat(draft.Replicas).Where(p => !p.IsTerminal()).ToList();
        foreach (var pod in draft.Snapshot.Pods.Where(p => p.Role() is Names.Compute or Names.Replica or Names.Restore))
        {
            if (pod.Role() == Names.Replica && !pod.IsTerminating())
            {
                // Its drain would prolong the outage, and it has nothing to save.
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Metadata.Uid, 1, What(decided)));
                continue;
            }

            draft.DeletePod(pod, What(decided));
        }

        var before = draft.Snapshot.Snapshots?.FirstOrDefault(s => s.Metadata.Name == decided.Before);
        var kept = before?.Status is { Phase: SnapshotPhases.Ready } ready && ready.VolumeId == draft.VolumeId ? ready : null;
        var steps = InPlace.Plan(new(IsRecorded: true, running.Count > 0, kept is not null));
        if (steps is [InPlace.Step.StopComputes])
        {
            draft.Activities.Insert(0, $"{What(decided)}: stopping PostgreSQL");
            foreach (var pod in running.Where(p => draft.NodeTrouble(p) is not null))
            {
                draft.Problems.Add(new Problem("NodeLost", $"{pod.Metadata.Name} must terminate before the cluster switches to another volume, and {draft.NodeTrouble(pod)}: bring the node back, or delete it when it is off", Blocks: true));
            }

            return StatusPlan.Finish(draft);
        }

        draft.Activities.Insert(0, $"{What(decided)}: saving the current state as DatabaseSnapshot {decided.Before}");
        if (steps is [InPlace.Step.Switch])
        {
            return Switch(draft, decided.Groups is null ? decided : decided.With(d => (d.Lsn, d.Time, d.Pin) = (kept!.Lsn!, kept.Time, kept.Pin)));
        }

        if (before is null && draft.Snapshot.Snapshots is not null)
        {
            draft.Create(
                new DatabaseSnapshot { Metadata = Owners.Kept(draft.Cluster, decided.Before!), Spec = new DatabaseSnapshotSpec { Cluster = draft.Name } }, "it saves the cluster's current state");
        }
        else if (before?.Status?.Message is { } why)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"{What(decided)}: waiting for the snapshot of the current state: {why}. {(decided.Groups is null ? "Removing spec.restoreTo" : $"Setting spec.storage.groups to {draft.Groups}")} cancels the operation", Blocks: true) { IsTransient = true });
        }

        return StatusPlan.Finish(draft);
    }

    /// <summary>Looks after volumes that the cluster had before: those that pages are copied from run, the others lie still, and one without any snapshot goes.</summary>
    public static void KeepEarlier(PlanDraft draft)
    {
        var sources = draft.Snapshot.CopiedByOthers.Concat(draft is { Origin: VolumeOrigin.Snapshot { IsInPlace: true }, Restore: { Copied: false } own } ? [own] : [])
            .Where(r => r.VolumeId != draft.VolumeId).DistinctBy(r => r.VolumeId).Select(r => Earlier(draft.Cluster, r.VolumeId, r.StorageGeneration, draft.Snapshot.Claims)).ToList();
        foreach (var pod in draft.OtherStoragePods.Where(p => sources.All(s => Names.StorageGeneration(s) != Generation(draft, p.Metadata))))
        {
            draft.DeletePod(pod, "the cluster has another volume now, and nothing is copied from this one");
        }

        foreach (var source in sources)
        {
            var earlier = new PlanDraft(draft.Snapshot with { Cluster = source });
            TlsPlan.Plan(earlier);
            StoragePlan.Keep(earlier);
            draft.Steps.AddRange(earlier.Steps);
            draft.Problems.AddRange(earlier.Problems);
        }

        if (draft.Snapshot.Snapshots is not { } snapshots || draft.Restoring is not null || draft.OldStatus.Restoring is not null || draft.Restore is { Copied: false } || !draft.WasOpened)
        {
            return;
        }

        if (draft.Restore is { Groups: not null, Before: { } before } && snapshots.FirstOrDefault(s => s.Metadata.Name == before) is { } needless)
        {
            draft.Steps.Add(new PlanStep.Delete(ResourceType.DatabaseSnapshots, ObjectKey.Of(needless), needless.Metadata.Uid, null, "all of it is in the new protection groups"));
        }

        var unused = draft.Snapshot.Claims.Where(c => Generation(draft, c.Metadata) is > 0 and var g && g < draft.StorageGeneration && c.Metadata.DeletionTimestamp is null)
            .GroupBy(c => c.Metadata.Label(Names.VolumeLabel))
            .Where(v => !snapshots.Any(s => s.Status?.VolumeId == v.Key) && !sources.Any(s => s.Status!.VolumeId == v.Key));
        foreach (var volume in unused)
        {
            var told = new PlannedEvent(false, "EarlierVolumeDeleted", $"Volume {volume.Key}, which the cluster had before an in-place restore, is deleted, because no DatabaseSnapshot refers to it any more");
            foreach (var claim in volume)
            {
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Claims, ObjectKey.Of(claim), claim.Metadata.Uid, null, "no snapshot of its volume is left") { Told = claim == volume.First() ? [told] : [] });
            }
        }
    }

    private static int Generation(PlanDraft draft, V1ObjectMeta metadata) => Names.StorageGeneration(draft.Name, metadata.Name);

    /// <summary>Why the cluster cannot be put back now; null: nothing is in the way.</summary>
    private static string? Hindrance(PlanDraft draft) =>
        draft.Snapshot.Snapshots is null ? "its snapshots cannot be listed; check that the CRD databasesnapshots.redoubt.dev is installed"
        : InPlace.Against(
            draft.IsFollowing, draft.WasOpened, draft.Restore is { Copied: false }, BranchHostPlan.AgainstAnotherVolume(draft) is not null,
            draft.Import.IsUnfinished) switch
        {
            InPlace.Obstacle.Import => "it has an unfinished import or export; finish or cancel that first",
            InPlace.Obstacle.Standby => "it is a standby cluster; promote it first",
            InPlace.Obstacle.NoDatabase => "it has no database yet",
            InPlace.Obstacle.StillCopying => "it is still copying pages from its restore source; wait until status.restore.copied is true",
            InPlace.Obstacle.Branches => BranchHostPlan.AgainstAnotherVolume(draft),
            _ => BranchHostPlan.AgainstDeciding(draft),
        };

    private static RestoreStatus? InArchive(PlanDraft draft, RestoreToSpec wanted)
    {
        if (draft.Spec.ObjectStore is not { } store)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, "The in-place restore is not possible, and the cluster keeps running: without spec.objectStore only snapshots can be restored; set spec.restoreTo.snapshot"));
            return null;
        }

        var place = wanted.In(store, draft.VolumeId);
        if (place.VolumeId == draft.VolumeId && DateTimeOffset.TryParse(wanted.Time, CultureInfo.InvariantCulture, out var time) && !ArchivePlan.Reaches(draft, time))
        {
            // The archive's end would be taken for the moment, and what was committed between the two be lost.
            Await(draft, wanted.Time, draft.Snapshot.Now - time.UtcDateTime);
            return null;
        }

        if (FinderPlan.Find(draft, place, blocks: false) is not { } found)
        {
            return null;
        }

        if (found.PgVersion != draft.Spec.Postgres.Version)
        {
            draft.Problems.Add(new Problem(
                RestorePlan.Failed, $"The in-place restore is not possible, and the cluster keeps running: volume {found.Volume} is from PostgreSQL {found.PgVersion}; restore it as a new cluster, with spec.bootstrap.restore"));
            return null;
        }

        if (found.Groups != draft.Groups)
        {
            draft.Problems.Add(new Problem(
                RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: at the recovery target it had {Plural.Of(found.Groups, "protection group")}: set spec.storage.groups to {found.Groups}"));
            return null;
        }

        var moment = FinderPlan.StatusOf(found);
        moment.ObjectStore = store;
        return moment;
    }

    private static void Await(PlanDraft draft, string time, TimeSpan since)
    {
        if (since > TimeSpan.Zero && since < ArchiveDelay)
        {
            draft.Activities.Add($"Restoring in place to {time}: waiting until all commits up to that time are archived");
        }
        else
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {(since < TimeSpan.Zero ? $"{time} is in the future" : $"its archive does not reach {time}")}"));
        }

        draft.CheckAgain(TimeSpan.FromSeconds(1));
    }

    private static RestoreStatus? InSnapshot(PlanDraft draft, string name)
    {
        var snapshot = draft.Snapshot.Snapshots!.FirstOrDefault(s => s.Metadata.Name == name);
        var claims = snapshot?.Status?.VolumeId is { } volume ? draft.Snapshot.Claims.Where(c => c.Metadata.Label(Names.VolumeLabel) == volume).ToList() : [];
        if (snapshot?.Status is not { Phase: SnapshotPhases.Ready, Pin: not null, Lsn: not null } status || claims.Count == 0)
        {
            string why = snapshot is null ? $"it has no DatabaseSnapshot {name}" : $"DatabaseSnapshot {name} cannot be used: {snapshot.Status?.Message ?? "it is not ready yet"}";
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {why}") { IsTransient = SnapshotPhases.IsAwaited(snapshot) });
            return null;
        }

        if (TooFewNodes(draft) is { } few)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {few}"));
            return null;
        }

        return new RestoreStatus
        {
            VolumeId = status.VolumeId!, Lsn = status.Lsn, Time = status.Time, Pin = status.Pin,
            Cluster = draft.Name, StorageGeneration = Generation(draft, claims[0].Metadata),
        };
    }

    private static string? TooFewNodes(PlanDraft draft) =>
        draft.Spec.Storage.AntiAffinity == "Required" && draft.Snapshot.Nodes.Count(n => Zones.Admits(draft.Spec, n)) is > 0 and var nodes && nodes < 2 * draft.Shape.Copies
            ? $"the old and the new copies run side by side until all pages are copied, which makes {2 * draft.Shape.Copies} pods on {Plural.Of(nodes, "node")}: set spec.storage.antiAffinity to Preferred"
            : null;

    /// <summary>From this write on the cluster has another volume, of which nothing exists yet.</summary>
    private static ClusterPlan Switch(PlanDraft draft, RestoreStatus decided)
    {
        var status = Copy(draft.OldStatus);
        status.StorageGeneration = draft.StorageGeneration + 1;
        status.VolumeId = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{draft.Cluster.Metadata.Uid} {status.StorageGeneration}")).AsSpan(0, 16)).ToString("D");
        (status.Restore, status.Restoring, status.RestoredTo) = (decided, null, decided.Groups is null ? decided.Id : status.RestoredTo);
        (status.Epoch, status.Vdl, status.Archive, status.Segments, status.SegmentsReady, status.StorageSize) = (null, null, null, null, null, null);

        // With its own past it stays the cluster that it is; with the archive of a volume that it does not hold it is a copy of that one.
        if (decided.ObjectStore is not null && draft.Spec.RestoreTo?.VolumeId is { } named
            && draft.Snapshot.Claims.All(c => c.Metadata.Label(Names.VolumeLabel) != named))
        {
            status.CopyId = status.VolumeId;
        }

        // Storage that is new is not storage that was lost.
        status.Conditions = status.Conditions?.Where(c => c.Type is not (ConditionTypes.WriteQuorum or ConditionTypes.StorageHealthy)).ToList();
        status.Message = $"{What(decided)}: creating the new volume";
        draft.Event(
            "Restoring",
            decided.Groups is { } groups ? $"Pages are spread over {Plural.Of(groups, "protection group")} instead of {draft.Groups}, on a new volume"
            : $"The cluster is being restored in place to {decided.Lsn}{(decided.Time is null ? "" : $", as of {decided.Time}")}. Its previous state is saved as DatabaseSnapshot {decided.Before}. To undo: kubectl redoubt restore {draft.Name} --snapshot {decided.Before}");
        draft.CheckAgain(TimeSpan.Zero);
        return new ClusterPlan(draft.Steps, status, draft.Events, draft.CheckAgainAfter);
    }

    private static DatabaseCluster With(DatabaseCluster cluster, int? groups)
    {
        if (groups is not { } has || has == cluster.Spec.Storage.Groups)
        {
            return cluster;
        }

        var seen = Copy(cluster);
        seen.Spec.Storage.Groups = has;
        return seen;
    }

    private static DatabaseCluster Earlier(DatabaseCluster cluster, string volumeId, int? generation, IEnumerable<V1PersistentVolumeClaim> claims)
    {
        var earlier = Copy(With(cluster, claims.Where(c => c.Metadata.Label(Names.VolumeLabel) == volumeId).Select(ClaimBuilder.GroupsOf).FirstOrDefault()));
        earlier.Spec.Bootstrap = new BootstrapSpec();
        earlier.Status = new DatabaseClusterStatus { VolumeId = volumeId, StorageGeneration = generation, Epoch = 1 };
        return earlier;
    }

    private static T Copy<T>(T value) => KubernetesJson.Deserialize<T>(KubernetesJson.Serialize(value));
}
