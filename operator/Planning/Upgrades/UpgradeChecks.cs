using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Orchestration.Upgrades;

namespace Redoubt.Operator.Planning.Upgrades;

/// <summary>Finds what holds a major upgrade back, and what needs the user's consent.</summary>
internal static class UpgradeChecks
{
    /// <summary>The primary's report, once it lists the replication slots and whether <c>char</c> is signed. Null until then.</summary>
    public static ComputeReport? Primary(PlanDraft draft) =>
        Report(draft) is { State: ProcessStates.Ready or ProcessStates.Sleeping, Slots: not null } report ? report : null;

    /// <summary>What keeps the upgrade from its next phase until somebody acts; null: nothing.</summary>
    public static string? Hindrance(PlanDraft draft) => draft switch
    {
        _ when !draft.Snapshot.Options.ComputeImages.ContainsKey(draft.Snapshot.WantedVersion!.Value) => "this operator lacks that version",
        _ when VersionView.AgainstImage(draft) is { } image => image,
        { Snapshot.Snapshots: null } => "its snapshots cannot be listed; check that the CRD databasesnapshots.redoubt.dev is installed",
        { IsFollowing: true } => "it is a standby cluster; promote it first, or create it again from its source's new volume",
        { Spec.Peer: not null } => InPlacePlan.HasPeer,
        { Import.IsUnfinished: true } => "it has an unfinished import or export; finish or cancel that first",
        _ when (VolumeChange.TooFewNodes(draft) ?? ArchivePlan.AgainstNewVolume(draft)) is { } why => why,

        // A gateway of an earlier release would refuse the new volume's primary.
        _ when draft.Gateways.Any(p => p.IsLiving() && p.Spec.Containers.First(c => c.Name == Names.Gateway).Image != draft.StorageImage) =>
            $"its gateways run an earlier image; replace them: kubectl redoubt restart-gateways {draft.Name} {draft.Place}",
        _ => null,
    };

    /// <summary>A passing condition that the upgrade waits for, as the words after "waiting until", or null.</summary>
    public static string? Awaited(PlanDraft draft) => draft switch
    {
        _ when InPlacePlan.IsAskedFor(draft) => "the in-place restore or the change of groups is done",
        { Restore.Copied: false } => "all pages are copied from the restore's source",
        _ when draft.Snapshot.Branches.FirstOrDefault(b => b.Status?.Phase == BranchPhases.Detaching && !b.IsCrossNamespace())
            is { } branch => $"DatabaseBranch {branch.Name()} is detached",
        _ when BranchHostPlan.AgainstDeciding(draft) is not null => "its branches are listed",
        { StorageIsCurrent: false } => "storage is up to date",
        _ when draft.Upgrade?.Phase != UpgradePhases.Preparing && draft.ReservedClaims.Any() =>
            "the claims of the last attempt are deleted",
        _ => !draft.HasHadDatabase || Primary(draft) is null ? "the primary serves" : null,
    };

    /// <summary>The operator's own findings as of now. Without a primary, the slots are those that it last had.</summary>
    public static IEnumerable<UpgradeFindingStatus> Findings(PlanDraft draft, UpgradeStatus status)
    {
        var (seen, slots) = (draft.Snapshot, Primary(draft)?.Slots);
        var found = UpgradeTerms.Findings(
            seen.Branches.Concat(seen.WithdrawnBranches).Where(b => b.TakesStorage()).Select(BranchNames.Shown),
            seen.Streams.Select(s => s.Name()), seen.Standbys,
            draft.Spec.PointInTimeReplicas?.Select(r => r.Name) ?? [], slots ?? []);
        var last = status.Findings?.Where(f => slots is null && f is { Kind: UpgradeFindingKinds.Slots, FromJob: null });
        return found.Select(f => new UpgradeFindingStatus { Kind = f.Kind, Message = f.Message }).Concat(last ?? []);
    }

    private static ComputeReport? Report(PlanDraft draft) =>
        draft.ComputePods.LastOrDefault(p => p.IsLiving()) is { } pod && draft.ReportOf(pod) is { IsReachable: true } report
            ? report.Compute
            : null;
}
