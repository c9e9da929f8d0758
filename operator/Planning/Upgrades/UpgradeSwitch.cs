using Redoubt.Control.Resources;
using Redoubt.Control.Upgrades;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning.Upgrades;

/// <summary>Switches a cluster to its upgraded volume, in one write of the status, and then retires the old storage.</summary>
internal static class UpgradeSwitch
{
    /// <param name="kept">The status of the snapshot with the old version's last state.</param>
    /// <param name="upgraded">The snapshot of the upgraded branch, from which the new volume is restored.</param>
    public static ClusterPlan Plan(PlanDraft draft, DatabaseSnapshotStatus kept, Snapshot upgraded, UpgradeReport report)
    {
        var upgrade = draft.Upgrade!;
        var status = VolumeChange.NextStatus(draft, new RestoreStatus
        {
            Id = $"upgrade-{upgrade.To}",
            PostgresVersion = upgrade.To,
            Cluster = draft.Name,
            StorageGeneration = draft.StorageGeneration,
            VolumeId = upgrade.BranchVolumeId!,
            Pin = upgraded.Id,
            Lsn = new Lsn(upgraded.Lsn).ToString(),
            RootVolumeId = draft.VolumeId,
            RootLsn = kept.Lsn,
            Time = kept.Time,
            Before = upgrade.Snapshot,
        });
        status.GatewayVolume = draft.OldStatus.GatewayVolume
            ?? new GatewayVolumeStatus { VolumeId = draft.VolumeId, StorageGeneration = draft.StorageGeneration };
        status.Upgrade = upgrade with
        {
            Phase = UpgradePhases.Switched,
            Deadline = null,
            Output = report.Output,
            Findings = [.. report.FindingsAfter(upgrade.Findings?.Where(f => f.FromJob is null) ?? [])],
            Rollback = new RollbackStatus
            {
                Snapshot = upgrade.Snapshot!,
                Version = draft.Spec.Postgres.Version,
                PostgresImage = draft.Spec.Postgres.Image,
                ComputeImage = draft.Spec.Images.Compute,
                Extensions = draft.ComputeImages.Extensions,
                NextXid = report.NextXid,
            },
        };
        status.Message = $"Upgrading to PostgreSQL {upgrade.To}: starting the new volume";
        draft.Event(
            "UpgradeSwitched",
            $"The cluster has switched to PostgreSQL {upgrade.To}. DatabaseSnapshot {upgrade.Snapshot} keeps the last state of "
            + $"{upgrade.From}. To roll back: kubectl redoubt upgrade {draft.Name} --rollback {draft.Place}");
        draft.CheckAgain(TimeSpan.Zero);
        return new ClusterPlan(draft.Steps, status, draft.Events, draft.CheckAgainAfter);
    }

    /// <summary>Completes the upgrade. The old storage runs while the phase is <see cref="UpgradePhases.Switched"/>.</summary>
    public static void Settle(PlanDraft draft)
    {
        if (draft.Restore is { Copied: false })
        {
            return;
        }

        var upgrade = draft.Upgrade!;
        string doing = $"Upgrading to PostgreSQL {upgrade.To}";
        if (draft.Restore is { RootVolumeId: { } root } restore
            && draft.Snapshot.Claims.Any(c => c.Metadata.Label(Names.VolumeLabel) == root))
        {
            var old = new PlanDraft(draft.Snapshot with { Cluster = VolumeView.Earlier(draft.Snapshot, root, restore.StorageGeneration) });
            if (draft.Spec.ObjectStore is not null && !new KeptClaims(draft, old).IsWalDiscarded
                && !IsArchived(old, Lsn.Parse(restore.RootLsn!)))
            {
                draft.Activities.Add($"{doing}: waiting until the last WAL of {upgrade.From} is archived");
                draft.UpgradeActivity ??= draft.Activities[^1];
                draft.CheckAgain(TimeSpan.FromSeconds(2));
                return;
            }

            if (draft.Ask(new StorageCall.Delete(restore.VolumeId), old.Cluster) is not { Error: null })
            {
                draft.Activities.Add($"{doing}: deleting the temporary branch");
                draft.UpgradeActivity ??= draft.Activities[^1];
                return;
            }
        }

        draft.Upgrade = upgrade with { Phase = UpgradePhases.Complete, BranchVolumeId = null };
        draft.Event("Upgraded", $"The upgrade to PostgreSQL {upgrade.To} is complete, and the old volume's storage stops");
        draft.CheckAgain(TimeSpan.Zero);
    }

    private static bool IsArchived(PlanDraft old, Lsn end) => Enumerable.Range(0, old.Groups).All(group => old.Copies.Any(
        copy => copy.Segment(group)?.Archive is { IsWriter: true } archive && Lsn.TryParse(archive.At, out var at) && at >= end));
}
