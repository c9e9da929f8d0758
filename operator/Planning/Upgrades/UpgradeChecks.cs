using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Orchestration.Upgrades;

namespace Redoubt.Operator.Planning.Upgrades;

/// <summary>What the operator knows against a major upgrade: what holds it back, and what needs consent.</summary>
internal static class UpgradeChecks
{
    /// <summary>The primary's report, once it has the slots and the signedness; null until then.</summary>
    public static ComputeReport? Primary(PlanDraft draft) =>
        Report(draft) is { State: ProcessStates.Ready or ProcessStates.Sleeping, Slots: not null } report ? report : null;

    /// <summary>What keeps the upgrade from its next phase until somebody acts; null: nothing.</summary>
    public static string? Hindrance(PlanDraft draft) =>
        !draft.Snapshot.Options.ComputeImages.ContainsKey(draft.Snapshot.WantedVersion!.Value) ? "this operator lacks that version"
        : VersionView.AgainstImage(draft) is { } image ? image
        : draft.Snapshot.Snapshots is null ? "its snapshots cannot be listed; check that the CRD databasesnapshots.redoubt.dev is installed"
        : draft.IsFollowing ? "it is a standby cluster; promote it first, or create it again from its source's new volume"
        : draft.Spec.Peer is not null ? InPlacePlan.HasPeer
        : draft.Import.IsUnfinished ? "it has an unfinished import or export; finish or cancel that first"
        : (VolumeChange.TooFewNodes(draft) ?? ArchivePlan.AgainstNewVolume(draft)) is { } why ? why

        // A gateway of an earlier release would refuse the new volume's primary.
        : draft.Gateways.Any(p => p.IsLiving() && p.Spec.Containers.First(c => c.Name == Names.Gateway).Image != draft.StorageImage)
            ? $"its gateways run an earlier image; replace them: kubectl redoubt restart-gateways {draft.Name} {draft.Place}"
        : null;

    /// <summary>The same for what passes by itself. It completes "waiting until".</summary>
    public static string? Awaited(PlanDraft draft) =>
        InPlacePlan.IsAskedFor(draft) ? "the in-place restore or the change of groups is done"
        : draft.Restore is { Copied: false } ? "all pages are copied from the restore's source"
        : draft.Snapshot.Branches.FirstOrDefault(b => b.Status?.Phase == BranchPhases.Detaching) is { } branch
            ? $"DatabaseBranch {branch.Name()} is detached"
        : BranchHostPlan.AgainstDeciding(draft) is not null ? "its branches are listed"
        : !draft.StorageIsCurrent ? "storage is up to date"
        : draft.Upgrade?.Phase != UpgradePhases.Preparing && draft.ReservedClaims.Any() ? "the claims of the last attempt are deleted"
        : !draft.HasHadDatabase || Primary(draft) is null ? "the primary serves"
        : null;

    /// <summary>The operator's own findings as of now. Without a primary, the slots are those that it last had.</summary>
    public static IEnumerable<UpgradeFindingStatus> Findings(PlanDraft draft, UpgradeStatus status)
    {
        var (seen, slots) = (draft.Snapshot, Primary(draft)?.Slots);
        var found = UpgradeTerms.Findings(
            seen.Branches.Where(b => b.TakesStorage()).Select(b => b.Name()), seen.Streams.Select(s => s.Name()), seen.Standbys,
            draft.Spec.PointInTimeReplicas?.Select(r => r.Name) ?? [], slots ?? []);
        var last = status.Findings?.Where(f => slots is null && f is { Kind: UpgradeFindingKinds.Slots, FromJob: null });
        return found.Select(f => new UpgradeFindingStatus { Kind = f.Kind, Message = f.Message }).Concat(last ?? []);
    }

    private static ComputeReport? Report(PlanDraft draft) =>
        draft.ComputePods.LastOrDefault(p => p.IsLiving()) is { } pod && draft.ReportOf(pod) is { IsReachable: true } report
            ? report.Compute
            : null;
}
