using System.Globalization;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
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
    public const string HasPeer = "it has a peer, which cannot follow it to another volume; remove spec.peer first";

    /// <summary>So long an archive may take without a word about it.</summary>
    private static readonly TimeSpan ArchiveDelay = TimeSpan.FromSeconds(20);

    /// <summary>Whether the spec asks for an in-place restore or for other groups, and that is not done yet.</summary>
    public static bool IsAskedFor(PlanDraft draft) => PeerPlan.WantsRejoin(draft) || draft.Snapshot.WantedGroups is not null || (draft.Spec.RestoreTo is { } wanted && wanted.Id != draft.RestoredTo);

    /// <returns>Whether the cluster goes on as it is; otherwise PostgreSQL is stopped, and the plan is finished with <see cref="Finish"/>.</returns>
    public static bool Plan(PlanDraft draft)
    {
        var wanted = draft.Spec.RestoreTo;
        draft.RestoredTo = wanted is not null && FinishedRequests.HasRestore(draft, wanted.Id) ? wanted.Id : draft.OldStatus.RestoredTo;
        FinishedRequests.RecordRestore(draft);
        if (draft.OldStatus.Restoring is { } decided)
        {
            if (decided.Follows == true ? PeerPlan.WantsRejoin(draft)
                : decided.Groups is { } groups ? groups == draft.Snapshot.WantedGroups : wanted?.Id == decided.Id && (decided.PostgresVersion is null || decided.PostgresVersion == draft.Snapshot.WantedVersion))
            {
                if ((BranchHostPlan.AgainstAnotherVolume(draft) ?? draft.Tenancy.AgainstNewVolume()) is { } obstacle)
                {
                    draft.Event("RestoreCancelled", $"The cluster stays as it is for now: {obstacle}", warning: true);
                    return true;
                }

                if (SnapshotProof.Of(draft, decided) is { Obstacle: { } lost, IsPending: false })
                {
                    draft.Event("RestoreCancelled", $"The cluster stays as it is for now: {lost}", warning: true);
                    return true;
                }

                draft.Restoring = decided;
                return false;
            }

            draft.Event("RestoreCancelled", $"The cluster stays as it is, because spec.{(decided.Follows == true ? "rejoin" : decided.Groups is null ? "restoreTo" : "storage.groups")} changed before the operation began; {decided.Before} is not needed");
            return true;
        }

        if (draft.OldStatus.VolumeId is null)
        {
            // A cluster that is just made has no past: a manifest that is applied again elsewhere must not put anything back.
            draft.RestoredTo = wanted?.Id;
            return true;
        }

        if (PeerPlan.WantsRejoin(draft))
        {
            Rejoin(draft, draft.Spec.Peer!.ObjectStore, draft.OldStatus.Peer!.Record!.PeerOf(draft.VolumeId));
            return true;
        }

        if (draft.Snapshot.WantedGroups is { } more)
        {
            Regroup(draft, more);
            return true;
        }

        if (wanted is not null && FinishedRequests.IsSkipped(draft, wanted.Id))
        {
            draft.Problems.Add(new Problem(
                RestorePlan.Failed,
                $"The in-place restore {wanted.Id} is not carried out, because it came with the manifest that has adopted volume "
                + $"{draft.VolumeId}. To carry it out, give spec.restoreTo another id. To keep the data as it is, remove spec.restoreTo"));
        }

        if (wanted is null || wanted.Id == draft.RestoredTo)
        {
            return true;
        }

        if ((Hindrance(draft) ?? (wanted.VolumeId is null ? ArchivePlan.AgainstNewVolume(draft) : null)) is { } why)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {why}"));
            return true;
        }

        if ((wanted.Snapshot is null ? InArchive(draft, wanted) : InSnapshot(draft, wanted.Snapshot)) is { } moment
            && IsProven(draft, moment))
        {
            moment.Id = wanted.Id;
            Decide(draft, moment);
        }

        return true;
    }

    private static bool IsProven(PlanDraft draft, RestoreStatus target)
    {
        var proof = SnapshotProof.Of(draft, target);
        if (proof.IsPending)
        {
            draft.Activities.Insert(0, $"{What(target)}: waiting for the storage of DatabaseSnapshot {draft.Spec.RestoreTo?.Snapshot}");
        }
        else if (proof.Obstacle is { } why)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {why}")
            {
                IsTransient = true,
            });
        }

        return proof.Obstacle is null;
    }

    /// <summary>A diverged cluster is restored from its peer's archive, and follows that.</summary>
    private static void Rejoin(PlanDraft draft, ObjectStoreSpec store, string primary)
    {
        if (Hindrance(draft, rejoins: true) is { } why)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The rejoin is waiting: {why}"));
        }
        else if (FinderPlan.Find(draft, new RestoreSpec { ObjectStore = store, VolumeId = primary, Follow = true }, blocks: false) is { } found)
        {
            Decide(draft, FinderPlan.StatusOf(found).With(r => (r.Id, r.ObjectStore, r.Follows) = ($"rejoin-{draft.Spec.Rejoin}", store, true)));
        }
    }

    private static void Regroup(PlanDraft draft, int groups)
    {
        // The new volume's copies hold all pages, on claims of the present size.
        string? divided = draft.OldStatus.PageLayout is null ? null : "every copy must hold all pages first; see status.pageLayout";
        if ((PageLayoutPlan.Refusal(draft.Spec.Storage, groups) ?? divided ?? Hindrance(draft) ?? ArchivePlan.AgainstNewVolume(draft) ?? VolumeChange.TooFewNodes(draft)
            ?? Readers(draft)) is { } why)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The change to {Plural.Of(groups, "protection group")} is waiting, and the cluster keeps running with {draft.Groups}: {why}"));
            return;
        }

        Decide(draft, new RestoreStatus { Id = $"groups-{groups}", Groups = groups, VolumeId = draft.VolumeId, Cluster = draft.Name, StorageGeneration = draft.StorageGeneration });
    }

    /// <summary>What reads the present volume's WAL, and would lose its place; null: nothing does.</summary>
    private static string? Readers(PlanDraft draft)
    {
        if (Upgrades.UpgradeChecks.Primary(draft)?.Slots is not { } slots)
        {
            return IsUnused(draft) ? null : "its primary must serve first, to list the replication slots";
        }

        string[] readers =
        [
            .. draft.Snapshot.Streams.Select(stream => $"ChangeStream {stream.Metadata.Name}"),
            .. slots.Where(slot => !slot.StartsWith(Control.Streams.StreamDefinition.SlotPrefix, StringComparison.Ordinal))
                .Select(slot => $"replication slot {slot}"),
            .. draft.Snapshot.Standbys.Select(standby => $"standby cluster {standby}"),
        ];
        return readers.Length == 0 ? null
            : $"{string.Join(", ", readers)} cannot follow to the new volume; delete that first, and create it again afterwards";
    }

    private static void Decide(PlanDraft draft, RestoreStatus moment)
    {
        moment.Before = IsUnused(draft) ? null : NameOfPresent(draft);
        draft.Restoring = moment;
        draft.CheckAgain(TimeSpan.Zero);
    }

    private static string NameOfPresent(PlanDraft draft)
    {
        string name = $"{draft.Name}-until-{draft.Snapshot.Now.ToString("yyyyMMddHHmmss", CultureInfo.InvariantCulture)}";
        bool isTaken = draft.Snapshot.Snapshots?.Any(s => s.Metadata.Name == name) == true; // the second one in a second
        return isTaken ? $"{name}-{draft.StorageGeneration.ToString(CultureInfo.InvariantCulture)}" : name;
    }

    /// <summary>The volume of a major upgrade that PostgreSQL has never opened has nothing to keep, and no snapshot can be taken of it.</summary>
    private static bool IsUnused(PlanDraft draft) => draft is { Restore.RootVolumeId: not null, WasOpened: false, Snapshot.WantedGroups: null }
        && !draft.ComputePods.Any(p => p.IsReady())
        && !draft.Copies.Any(copy => copy.Report?.Storage?.Segments.Any(segment => segment.Epoch > 0) == true);

    private static string What(RestoreStatus decided) => decided.Groups is { } groups ? $"Changing to {Plural.Of(groups, "protection group")}" : $"Restoring in place to {decided.Lsn}";

    /// <summary>The plan of a cluster whose PostgreSQL has to be stopped, or is.</summary>
    public static ClusterPlan Finish(PlanDraft draft)
    {
        var decided = draft.Restoring!;
        if (decided.Before is null && !IsUnused(draft))
        {
            // PostgreSQL has opened the volume since, and may have committed.
            decided = draft.Restoring = decided.With(d => d.Before = NameOfPresent(draft));
        }

        draft.ComputeGeneration = ComputePlan.Newest(draft);
        draft.ChosenComputeImages = draft.OldComputeImages;
        if (!IsProven(draft, decided))
        {
            return StatusPlan.Finish(draft);
        }

        bool isRunning = VolumeChange.StopComputes(draft, What(decided));
        var before = draft.Snapshot.Snapshots?.FirstOrDefault(s => s.Metadata.Name == decided.Before);
        var kept = before?.Status is { Phase: SnapshotPhases.Ready } ready && ready.VolumeId == draft.VolumeId ? ready : null;
        var steps = InPlace.Plan(new(IsProven: true, IsRecorded: true, isRunning, kept is not null || decided.Before is null));
        if (steps is [InPlace.Step.StopComputes])
        {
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

    /// <summary>Why the cluster cannot be put back now; null: nothing is in the way.</summary>
    private static string? Hindrance(PlanDraft draft, bool rejoins = false) =>
        draft.Snapshot.Snapshots is null ? "its snapshots cannot be listed; check that the CRD databasesnapshots.redoubt.dev is installed"
        : draft.Upgrade is { Phase: not (null or UpgradePhases.Switched or UpgradePhases.Complete or UpgradePhases.Failed) } || draft.ReservedClaims.Any()
            ? "its major upgrade is being cancelled"
        : draft.Upgrade?.Phase == UpgradePhases.Switched && draft.Snapshot.WantedGroups is not null ? "its major upgrade is not complete yet"
        : InPlace.Against(
            !rejoins && draft.IsFollowing, draft.WasOpened || IsUnused(draft), draft.Restore is { Copied: false } && !IsUnused(draft), BranchHostPlan.AgainstAnotherVolume(draft) is not null,
            !rejoins && draft.Import.IsUnfinished, !rejoins && draft.Spec.Peer is not null) switch
        {
            InPlace.Obstacle.Peer => HasPeer,
            InPlace.Obstacle.Import => "it has an unfinished import or export; finish or cancel that first",
            InPlace.Obstacle.Standby => "it is a standby cluster; promote it first",
            InPlace.Obstacle.NoDatabase => "it has no database yet",
            InPlace.Obstacle.StillCopying => "it is still copying pages from its restore source; wait until status.restore.copied is true",
            InPlace.Obstacle.Branches => BranchHostPlan.AgainstAnotherVolume(draft),
            _ => BranchHostPlan.AgainstDeciding(draft) ?? draft.Tenancy.AgainstNewVolume(),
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

        if (!HasVersion(draft, $"volume {found.Volume}", found.PgVersion))
        {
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
        moment.PostgresVersion = Other(draft, found.PgVersion);
        return moment;
    }

    private static int? Other(PlanDraft draft, int version) => version == draft.Spec.Postgres.Version ? null : version;

    /// <summary>A recovery target of another major version needs that version and its image in the spec.</summary>
    private static bool HasVersion(PlanDraft draft, string target, int version)
    {
        string? why = Other(draft, version) is null ? null
            : version != draft.Snapshot.WantedVersion ? $"{target} is from PostgreSQL {version}; set spec.postgres.version to {version} too"
            : VersionView.AgainstImage(draft);
        if (why is not null)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {why}"));
        }

        return why is null;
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

        if (VolumeChange.TooFewNodes(draft) is { } few)
        {
            draft.Problems.Add(new Problem(RestorePlan.Failed, $"The in-place restore is waiting, and the cluster keeps running: {few}"));
            return null;
        }

        int version = ClaimBuilder.VersionOf(claims[0]) ?? draft.Spec.Postgres.Version;
        return !HasVersion(draft, $"DatabaseSnapshot {name}", version) ? null : new RestoreStatus
        {
            PostgresVersion = Other(draft, version),
            VolumeId = status.VolumeId!, Lsn = status.Lsn, Time = status.Time, Pin = status.Pin,
            Cluster = draft.Name, StorageGeneration = Names.StorageGeneration(draft.Name, claims[0].Metadata.Name),
        };
    }

    private static ClusterPlan Switch(PlanDraft draft, RestoreStatus decided)
    {
        var status = VolumeChange.NextStatus(draft, decided);
        (status.RestoredTo, status.GatewayVolume) = (decided is { Groups: null, Follows: null } ? decided.Id : status.RestoredTo, null);
        status.Upgrade = status.Upgrade?.Rollback is { } point && point.Version < status.PostgresVersion ? new UpgradeStatus { Rollback = point } : null;

        // With its own past it stays the cluster that it is; with the archive of a volume that it does not hold it is a copy of that one.
        if (decided.ObjectStore is not null && draft.Spec.RestoreTo?.VolumeId is { } named
            && draft.Snapshot.Claims.All(c => c.Metadata.Label(Names.VolumeLabel) != named))
        {
            status.CopyId = status.VolumeId;
        }

        status.Message = $"{What(decided)}: creating the new volume";
        draft.Event(
            "Restoring",
            decided.Follows == true ? $"The cluster rejoins its peer: {draft.OldStatus.Peer!.DescribeUnarrived()}, and DatabaseSnapshot {decided.Before} keeps them"
            : decided.Groups is { } groups ? $"Pages are spread over {Plural.Of(groups, "protection group")} instead of {draft.Groups}, on a new volume"
            : $"The cluster is being restored in place to {decided.Lsn}{(decided.Time is null ? "" : $", as of {decided.Time}")}"
            + (decided.PostgresVersion is null ? "" : $", with PostgreSQL {decided.PostgresVersion}")
            + (decided.Before is null ? "" : $". Its previous state is saved as DatabaseSnapshot {decided.Before}. To undo: kubectl redoubt restore {draft.Name} --snapshot {decided.Before} {draft.Place}"));
        draft.CheckAgain(TimeSpan.Zero);
        return new ClusterPlan(draft.Steps, status, draft.Events, draft.CheckAgainAfter);
    }
}
