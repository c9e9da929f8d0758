using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>
/// Gives a DatabaseBranch without a status the branch of its name in storage. One that comes from a backup is never made again from its
/// parent unasked, and its <c>spec.reset</c> runs only if its record proves that it has not.
/// </summary>
internal static class BranchAdoption
{
    /// <summary>Poll interval for the claims and the other clusters, whose changes trigger no plan of a branch.</summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(2);

    /// <summary>Whether a branch in storage is this object's. After an adoption its owner there is still the first object.</summary>
    public static bool Owns(DatabaseBranch branch, Branch stored) =>
        stored.Owner == BranchNames.Owner(branch) || Volumes(branch).Contains(stored.Volume);

    public static IEnumerable<string> Volumes(DatabaseBranch branch)
    {
        var known = branch.Status?.CreatedAt is null ? ObjectRecord.On(branch).Branch : branch.Status;
        return new[] { known?.VolumeId, branch.Status?.Next?.VolumeId }.OfType<string>();
    }

    /// <returns>True if planning ends here: the branch waits, has failed, or has just got its status.</returns>
    public static bool Plan(BranchDraft draft)
    {
        if (draft.Old is not { CreatedAt: null, Next: null })
        {
            return false;
        }

        var (view, record) = (draft.View, ObjectRecord.On(draft.Branch));
        var stored = view.Stored is [var own, ..] ? own : view.Namesake;
        if (view.Stored is null)
        {
            return (record.HasPast || view.Secrets.Any(draft.IsRestored))
                && Wait(draft, $"Waiting for storage of {draft.Spec.Cluster}, which may hold the branch");
        }

        if (stored is not null && view.Root?.Has(VolumeLedger.BranchOrder + stored.Volume) == true)
        {
            return Wait(draft, "Waiting until the earlier branch of this name is deleted in storage");
        }

        if (stored is null)
        {
            return record.HasPast && ReportMissing(draft, record.Branch);
        }

        var saved = record.Branch?.VolumeId == stored.Volume ? record.Branch : null;
        if (WhyNotAdoptable(draft, record, stored) is { } why)
        {
            draft.Fail(
                BranchPhases.Failed, "CreateFailed",
                $"Storage holds a branch of this name without an object, {why}, or delete that branch with its data: "
                + view.Root?.Command(VolumeLedger.BranchOrder + stored.Volume));
            return true;
        }

        if (record.HasPast && Awaited(draft, stored, saved) is { } awaited)
        {
            return Wait(draft, $"The branch comes from a backup, and waits for {awaited}");
        }

        draft.Status = saved ?? FromStorage(draft, stored);
        draft.Events.Add(new PlannedEvent(false, "Adopted", $"The branch has adopted volume {stored.Volume}, with its commits"));
        return Wait(draft, "Adopting the branch in storage");
    }

    private static bool Wait(BranchDraft draft, string message)
    {
        // Clients stay out until the next plan has checked the branch's scripts and its detach.
        draft.Refuse("it is being adopted");
        draft.NotReady(BranchPhases.Waiting, ClusterAdoption.Adopting, message);
        return draft.Waits(LookAgain);
    }

    private static bool ReportMissing(BranchDraft draft, DatabaseBranchStatus? saved)
    {
        if (saved is not null)
        {
            // The next plan says whether it has expired or is lost.
            draft.Status = saved with { Detach = null };
            return Wait(draft, "Storage does not have the branch");
        }

        draft.Fail(
            BranchPhases.Lost, "VolumeLost",
            $"The branch comes from a backup, and storage of {draft.Spec.Cluster} does not have it. Delete it, or make it again "
            + $"without its changes: {ObjectRecord.MarkNewCommand("dbb", draft.Name)}");
        return true;
    }

    private static string? WhyNotAdoptable(BranchDraft draft, ObjectRecord record, Branch stored)
    {
        if (record.IsNew == true)
        {
            return "which its DatabaseBranch adopts when it is applied again. Choose another name";
        }

        if (!record.HasPast && stored.ParentName != (draft.Spec.Parent is { } parent ? draft.Branch.StoredNameOf(parent) : ""))
        {
            return "and it has another parent. Choose another name";
        }

        if (!record.HasPast && !StartsAsAsked(draft, stored))
        {
            // Look again later: the DatabaseSnapshot in the spec may yet be adopted, and then show its LSN.
            draft.Waits(draft.Spec.Snapshot is null ? null : LookAgain);
            return $"and it starts at {new Lsn(stored.Lsn)}, which may not be the point in the spec. Adopt it with "
                + $"kubectl annotate dbb {draft.Name} --overwrite {RecordAnnotation.Key}={ObjectRecord.Restored}";
        }

        long now = BranchVolumePlan.UnixMs(draft.View.Now);
        bool endsEarly = BranchVolumePlan.Time(stored.CreatedUnixMs) + draft.Spec.Lifetime() <= draft.View.Now
            && (stored.ExpiresUnixMs == 0 || stored.ExpiresUnixMs > now) && record.Branch?.Detach is null;
        return endsEarly ? "which would expire at once. Raise spec.expiresAfter to adopt it" : null;
    }

    /// <summary>Whether the stored branch starts where the spec says. A spec.time never matches: storage keeps only the LSN.</summary>
    private static bool StartsAsAsked(BranchDraft draft, Branch stored) => draft.Spec is { Lsn: null, Time: null, Snapshot: null }
        || (Lsn.TryParse(draft.Spec.Lsn ?? draft.View.Snapshot?.Status?.Lsn, out var asked) && asked.Value == stored.Lsn);

    private static string? Awaited(BranchDraft draft, Branch stored, DatabaseBranchStatus? saved)
    {
        // The branch was being detached into a cluster. If it reopened, it would take commits that this cluster lacks.
        if (saved?.Detach is not null && draft.View.Copies.All(c => c.Status?.VolumeId is null))
        {
            return "the DatabaseCluster that it is detached into. To open it without: "
                + $"kubectl annotate dbb {draft.Name} {RecordAnnotation.Key}-";
        }

        string[] secrets =
            [Names.AppSecret(draft.Name), Names.SuperuserSecret(draft.Name), BranchNames.VolumeSecret(draft.Name, stored.Volume)];
        return secrets.Except(draft.View.Secrets.Select(s => s.Name())).FirstOrDefault() is { } missing
            && draft.View.Now < draft.Branch.CreationTimestamp() + ClusterAdoption.Grace
                ? $"Secret {missing}; it goes on by itself if that does not arrive"
                : null;
    }

    private static DatabaseBranchStatus FromStorage(BranchDraft draft, Branch stored)
    {
        var parent = draft.View.Parent;
        var files = draft.View.Secrets.FirstOrDefault(s => s.Name() == BranchNames.VolumeSecret(draft.Name, stored.Volume));

        // Without its Secret, a branch that may have scripts stays closed: its data may be unmasked.
        bool mayInherit = draft.Spec.Parent is not null && parent is not { Spec: { Script: null, Parent: null } }
            && parent?.Status?.Scripts != 0;
        bool isUpgraded = stored.PgVersion != 0 && stored.PgVersion != draft.Cluster.Spec.Postgres.Version;
        return new DatabaseBranchStatus
        {
            VolumeId = stored.Volume,
            RootVolumeId = draft.Cluster.Status!.VolumeId,
            Lsn = new Lsn(stored.Lsn).ToString(),
            CreatedAt = BranchVolumePlan.Time(stored.CreatedUnixMs),
            Reset = draft.Spec.Reset,
            Scripts = NextVolumePlan.ScriptsIn(files)?.Scripts.Count ?? (mayInherit || draft.Spec.Script is not null ? 1 : 0),
            PostgresVersion = isUpgraded ? (int)stored.PgVersion : null,
            PostgresImage = isUpgraded ? draft.Spec.PostgresImage ?? parent?.Spec.PostgresImage : null,

            // The volume knows whether its upgrade is done, and the first pod reports that.
            Upgrade = isUpgraded ? new() { Stage = UpgradeStages.Preparing } : null,
        };
    }
}
