using System.Globalization;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Origins;
using Redoubt.Orchestration.Restores;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>
/// A cluster that begins with a moment of an archive, or with another one's snapshot. Which one is found out once, of an archive by a pod that reaches the store, and kept in the
/// status: the copies are made at different times, and must all begin with the same. From then on storage does everything, and the cluster is used while its pages are copied.
/// </summary>
internal static class RestorePlan
{
    /// <summary>Reason when the moment cannot be had.</summary>
    public const string Failed = "RestoreFailed";

    /// <returns>Whether storage may start.</returns>
    public static bool Plan(PlanDraft draft)
    {
        if (draft.Origin is VolumeOrigin.New)
        {
            return true;
        }

        if (draft.Origin is VolumeOrigin.Following && draft.OldStatus.Restore is null && draft.Claims.Count > 0)
        {
            return TakeFollower(draft);
        }

        var unfinished = draft.Claims.Select(ClaimBuilder.RestoreOf).FirstOrDefault(source => source is { Id: null });
        if (unfinished is not null && draft is { Origin: VolumeOrigin.Archive or VolumeOrigin.Snapshot { IsOfBranch: false }, OldStatus.Restore: null })
        {
            draft.Restore = unfinished;
            Begin(draft);
            return false;
        }

        // A branch that has reopened since those volumes were made has commits that they lack.
        if (draft is { Origin: VolumeOrigin.Snapshot { IsOfBranch: true } detached, OldStatus.Restore: null, Claims.Count: > 0 }
            && draft.Snapshot is { SourceBranch.Status.VolumeId: not null } or { KnowsBranches: false })
        {
            draft.Problems.Add(new Problem(
                Failed,
                $"The volumes of an earlier {draft.Name} exist, and may lack commits of DatabaseBranch {detached.Name}. "
                + (unfinished is null ? "To go on with them, delete that branch. Otherwise " : "They still need its pages, so keep it and ")
                + "choose another name for the cluster, or delete them with their data: "
                + $"kubectl delete {draft.Snapshot.Claims.Kinds()} -l {Names.ClusterLabel}={draft.Name}",
                Blocks: true));
            draft.CheckAgain(TimeSpan.FromSeconds(5));
            return false;
        }

        // OriginPlan has seen to it that the volumes of an earlier cluster were made by this very spec.bootstrap.
        draft.Restore = draft.OldStatus.Restore ?? (draft.VolumeId == draft.Cluster.Metadata.Uid || draft.Claims.Count == 0 ? null : new RestoreStatus { VolumeId = draft.VolumeId, Copied = true });
        if (draft is { Restore: not null, OldStatus.Restore: null })
        {
            draft.Event("Adopted", $"Nothing is restored again: the cluster goes on with volume {draft.VolumeId}, which an earlier {draft.Name} has left");
        }

        if (draft.Restore is null)
        {
            switch (draft.Origin)
            {
                case VolumeOrigin.Snapshot { IsOfBranch: true } branch:
                    TakeBranch(draft, branch.Name);
                    break;
                case VolumeOrigin.Snapshot snapshot:
                    Take(draft, snapshot.Name);
                    break;
                case VolumeOrigin.Archive archive:
                    Take(draft, archive.Source);
                    break;
                case VolumeOrigin.Following following:
                    Take(draft, following.Source);
                    break;
            }

            return false;
        }

        // The record also releases the source: its snapshot is kept for those clusters that lack it.
        if (Hydration.Plan(new(draft.Restore.Copied, [.. draft.Copies.Select(c => c.View(draft.Groups))])) is [.., Hydration.Step.Record])
        {
            draft.Restore = draft.Restore.With(r => r.Copied = true);
            draft.Event("Restored", draft.IsFollowing ? $"All pages are copied; the cluster keeps following {SourceOf(draft)}" : $"All pages are copied; the cluster no longer needs {SourceOf(draft)}");
        }

        if (Copying(draft).FirstOrDefault(copy => copy.Problem is not null) is { Problem: var stall })
        {
            draft.Problems.Add(new Problem(Failed, $"Copying pages is stalled, and reads of those that are missing can fail: {stall}") { IsTransient = true });
        }

        if (FileOf(draft) is { } file)
        {
            draft.Apply(ObjectStoreParts.RestoreMap(draft.Cluster, file with { Fork = ForkOf(draft) }));
        }
        else
        {
            draft.Problems.Add(new Problem(Failed, $"Pages are still to be copied from {draft.Restore.Cluster}, which is gone: restore the cluster from an archive"));
        }

        return true;
    }

    /// <summary>Progress of the slowest copy that is still applying the source's WAL, in words; null: none is.</summary>
    public static string? Seeding(PlanDraft draft) =>
        draft.Copies.Where(c => c.Seeding is not null).OrderBy(c => c.Seeding!.Problem is null).ThenBy(c => c.Seeding!.Percent).FirstOrDefault() is { } slowest
            ? $"{slowest.Name} is {slowest.Seeding!.Describe()}"
            : null;

    /// <summary>How far the copying of pages is, in words; null: there is none.</summary>
    public static string? Progress(PlanDraft draft) => Copying(draft).Any() ? $"pages are being copied from {SourceOf(draft)}" : null;

    public static string? SourceOf(PlanDraft draft) => draft.Origin switch
    {
        VolumeOrigin.Snapshot { IsInPlace: true } => "its earlier volume",
        VolumeOrigin.Snapshot => draft.Restore?.Cluster,
        var origin => origin.Store?.Url,
    };

    private static IEnumerable<HydrationReport> Copying(PlanDraft draft) =>
        draft.Copies.SelectMany(c => Enumerable.Range(0, draft.Groups).Select(g => c.Segment(g)?.Hydrating)).OfType<HydrationReport>();

    /// <summary>
    /// Volumes that a cluster left which followed an archive. Whether it was promoted, they do not tell: going on with the archive would spoil them if it was, and becoming the primary would be a promotion
    /// that nobody asked for.
    /// </summary>
    private static bool TakeFollower(PlanDraft draft)
    {
        if (draft.Spec.Promote is null)
        {
            draft.Problems.Add(new Problem(
                Failed,
                $"The volumes of an earlier {draft.Name} exist, and do not record whether it was promoted. Set spec.promote: Now to promote it with the data that they hold, or delete them to recreate the standby cluster: "
                + $"kubectl delete {draft.Snapshot.Claims.Kinds()} -l {Names.ClusterLabel}={draft.Name}",
                Blocks: true));
            return false;
        }

        draft.Restore = new RestoreStatus { VolumeId = draft.VolumeId, Copied = true, Follows = false };
        draft.CopyId = draft.VolumeId;
        draft.CheckAgain(TimeSpan.Zero);
        return false;
    }

    private static void Take(PlanDraft draft, RestoreSpec source)
    {
        if (FinderPlan.Find(draft, source, blocks: true) is { } found && !Differs(draft, "The archive is", found.PgVersion, found.Groups))
        {
            draft.Restore = FinderPlan.StatusOf(found);
            draft.Restore.Follows = draft.Origin is VolumeOrigin.Following ? true : null;
            Begin(draft);
        }
    }

    private static void Take(PlanDraft draft, string name)
    {
        var (snapshot, source) = (draft.Snapshot.SourceSnapshot, draft.Snapshot.SourceCluster);
        if (snapshot?.Status is not { Phase: SnapshotPhases.Ready, Pin: { } pin, VolumeId: { } volume, Lsn: { } lsn } status || source?.Status?.VolumeId != volume)
        {
            draft.Problems.Add(new Problem(
                Failed,
                snapshot is null ? $"There is no DatabaseSnapshot {name} in this namespace: create it, or set another name in spec.bootstrap.snapshot"
                : source is null ? $"DatabaseSnapshot {name} cannot be used: there is no DatabaseCluster {snapshot.Spec.Cluster}, whose storage holds it"
                : $"DatabaseSnapshot {name} cannot be used: {snapshot.Status?.Message ?? "it is not ready yet"}",
                Blocks: true)
            { IsTransient = SnapshotPhases.IsAwaited(snapshot) });
        }
        else if (!Differs(draft, $"{source.Metadata.Name} is", source.Spec.Postgres.Version, null))
        {
            draft.Restore = new RestoreStatus { VolumeId = volume, Lsn = lsn, Time = status.Time, Cluster = source.Metadata.Name, Pin = pin, StorageGeneration = source.Status.StorageGeneration };
            Begin(draft);
        }
    }

    /// <summary>The branch's own plan sees this cluster, stops the branch and takes the snapshot.</summary>
    private static void TakeBranch(PlanDraft draft, string name)
    {
        var (branch, source) = (draft.Snapshot.SourceBranch, draft.Snapshot.SourceCluster);
        if (branch?.IsCrossNamespace() == true)
        {
            draft.Problems.Add(new Problem(
                Failed,
                $"DatabaseBranch {name} cannot be detached, because its cluster is in another namespace, whose certificates that needs: "
                + "remove spec.bootstrap.branch, and copy the data with pg_dump",
                Blocks: true));
        }
        else if (branch is null || source is null)
        {
            draft.Problems.Add(new Problem(
                Failed,
                branch is null ? $"There is no DatabaseBranch {name} in this namespace: set another name in spec.bootstrap.branch"
                : $"DatabaseBranch {name} cannot be used: there is no DatabaseCluster {branch.Spec.Cluster}, whose storage holds it",
                Blocks: true));
        }
        else if (Differs(draft, $"{(VersionOf(branch) is null ? source.Metadata.Name : name)} is", VersionOf(branch) ?? source.Spec.Postgres.Version, null))
        {
            return;
        }
        else if (branch.Status is { Detach: { Pin: { } pin, Lsn: { } lsn }, VolumeId: { } volume } status && status.RootVolumeId == source.Status?.VolumeId)
        {
            draft.Restore = new RestoreStatus { VolumeId = volume, Lsn = lsn, Cluster = source.Metadata.Name, Pin = pin, StorageGeneration = source.Status!.StorageGeneration };
            Begin(draft);
        }
        else if (branch.Status?.Phase is BranchPhases.Failed or BranchPhases.Lost or BranchPhases.Expired or BranchPhases.Waiting or BranchPhases.Deleting)
        {
            draft.Problems.Add(new Problem(Failed, $"DatabaseBranch {name} cannot be used: {branch.Status.Message}", Blocks: true) { IsTransient = branch.Status.Phase == BranchPhases.Waiting });
        }
        else
        {
            draft.Activities.Add($"Waiting for DatabaseBranch {name}: {branch.Status?.Message ?? "it is not ready yet"}");
        }
    }

    private static int? VersionOf(DatabaseBranch branch) => branch.Status?.VolumeId is null ? branch.Spec.PostgresVersion : branch.Status.PostgresVersion;

    private static void Begin(PlanDraft draft)
    {
        draft.CopyId = draft.VolumeId;
        draft.Event("Restoring", $"The cluster is being restored to {draft.Restore!.Lsn} of volume {draft.Restore.VolumeId}{(draft.Restore.Time is null ? "" : $", as of {draft.Restore.Time}")}");
        draft.CheckAgain(TimeSpan.Zero);
    }

    /// <param name="groups">Null: any number will do.</param>
    private static bool Differs(PlanDraft draft, string what, int version, int? groups)
    {
        if (version == draft.Spec.Postgres.Version && (groups ?? draft.Groups) == draft.Groups)
        {
            return false;
        }

        if (!OriginPlan.TakesVersion(draft, version))
        {
            string storage = groups is null ? "" : $", storage: {{groups: {groups}}}";
            draft.Problems.Add(new Problem(
                "RestoreDiffers",
                $"{what} from PostgreSQL {version}{(groups is null ? "" : $" in {Processes.Plural.Of(groups.Value, "group")}")}. Write that "
                + $"into the spec, with its image if you name one: kubectl {draft.Place} patch dbc {draft.Name} --type merge "
                + $"-p 'spec: {{postgres: {{version: {version}}}{storage}}}'",
                Blocks: true));
        }

        return true;
    }

    /// <summary>The ancestry of a volume that has taken another one's place; null: it is the cluster's first, or there is no archive to record it in.</summary>
    private static VolumeFork? ForkOf(PlanDraft draft) => draft is not { StorageGeneration: > 1, Spec.ObjectStore: not null, Restore: { Id: not null } restore } ? null : new VolumeFork(
        draft.Snapshot.Claims.FirstOrDefault(c => Names.StorageGeneration(draft.Name, c.Metadata.Name) == draft.StorageGeneration - 1)?.Metadata.Label(Names.VolumeLabel),
        restore.RootVolumeId ?? restore.VolumeId,
        restore.RootLsn ?? restore.Lsn,
        DateTimeOffset.TryParse(restore.Time, CultureInfo.InvariantCulture, out var time) ? time : null);

    /// <summary>What storage reads (docs/reference/configuration.md); null: the source is gone.</summary>
    private static RestoreDocument? FileOf(PlanDraft draft)
    {
        var status = draft.Restore!;
        if (status.Copied)
        {
            return RestoreDocument.Finished(status.VolumeId);
        }

        return draft.Origin switch
        {
            { Store: { } store } => RestoreDocument.FromArchive(status.VolumeId, ObjectStoreParts.Point(store, Lsn.Parse(status.Base!), Lsn.Parse(status.Lsn))),
            VolumeOrigin.Snapshot snapshot when draft.Snapshot.SourceCluster is { } source && (snapshot.IsOfBranch || source.Status?.VolumeId == (status.RootVolumeId ?? status.VolumeId)) => RestoreDocument.FromSnapshot(
                status.VolumeId, status.Pin, snapshot.Name, PodParts.Endpoints(source), ObjectStoreParts.SourceFolder, source.Spec.Storage.Groups) with
            {
                Upgrade = status.RootVolumeId is not null,
            },
            _ => null,
        };
    }
}
