using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Rollouts;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>Upgrades a branch to a newer major version than its cluster's. The first pod does it, without waiting for a client.</summary>
internal static class BranchUpgradePlan
{
    public const string Failed = UpgradeStatus.FailedReason;

    /// <summary>Reason when the spec's version or image cannot be used.</summary>
    public const string Invalid = "VersionInvalid";

    public static bool IsPending(BranchDraft draft) =>
        draft.Status is { VolumeId: not null, Upgrade.Stage: not (UpgradeStages.Done or UpgradeStages.Failed) };

    public static NextVolumeStatus WithVersion(BranchDraft draft, NextVolumeStatus next)
    {
        var parent = draft.View.Parent?.Status;
        int? version = draft.Spec.PostgresVersion ?? parent?.PostgresVersion;
        return version is null || version == draft.Cluster.Spec.Postgres.Version ? next
            : next with
            {
                PostgresVersion = version,
                PostgresImage = draft.Spec.PostgresImage ?? parent?.PostgresImage,

                // A child of an upgraded parent needs no upgrade, unless it starts at an earlier point, which may precede that upgrade.
                Upgrades = parent?.PostgresVersion is null || (draft.Spec.Lsn ?? draft.Spec.Time) is not null ? true : null,
            };
    }

    /// <summary>The version to ask storage for; 0: the parent's. A reset that names none would keep a newer one.</summary>
    public static uint Requested(BranchDraft draft, NextVolumeStatus next) =>
        (uint)(next.PostgresVersion ?? (draft.View.Stored is [{ PgVersion: > 0 }, ..] ? draft.Cluster.Spec.Postgres.Version : 0));

    /// <summary>Why no volume of the spec's version can be made; null: one can.</summary>
    public static string? Against(BranchDraft draft)
    {
        if (draft.Spec.PostgresVersion is not { } version)
        {
            return null;
        }

        var (cluster, inherited) = (draft.Cluster.Spec, draft.View.Parent?.Status?.PostgresVersion);
        int parent = inherited ?? cluster.Postgres.Version;
        return version switch
        {
            _ when version < parent => $"spec.postgresVersion is {version}, and the parent has PostgreSQL {parent}: remove it",
            _ when version == cluster.Postgres.Version && draft.Spec.PostgresImage is not null =>
                $"{draft.Spec.Cluster} has PostgreSQL {version} too, and its branches run its image: remove spec.postgresImage",
            _ when version == parent => null,
            _ when inherited is not null => "The parent is upgraded already: remove spec.postgresVersion, or start from the cluster",
            _ when !draft.View.Options.ComputeImages.ContainsKey(version) =>
                $"Redoubt does not run PostgreSQL {version}: write {draft.View.Options.ComputeImages.Keys.Max()} in spec.postgresVersion",
            _ when draft.Spec.PostgresImage is null && (cluster.Postgres.Image ?? cluster.Images.Compute) is not null =>
                $"{draft.Spec.Cluster} has an image of its own: write one with PostgreSQL {version} in spec.postgresImage",
            _ when draft.Spec.PostgresImage is null && cluster.Postgres.Extensions is [_, ..] =>
                $"The extension images of {draft.Spec.Cluster} are for PostgreSQL {parent}: "
                + $"write an image with PostgreSQL {version} and these extensions in spec.postgresImage",
            _ => null,
        };
    }

    /// <summary>The images of the branch's pod. With a user's image, the agent is taken from the cluster's images.</summary>
    public static ComputeImages Images(BranchDraft draft, ComputeImages cluster) => draft.Status switch
    {
        { PostgresImage: { } image } => new ComputeImages(image, cluster.Agent ?? cluster.Postgres),
        { PostgresVersion: { } version } =>
            new ComputeImages(DependentPods.ComputeImage(draft.Cluster, draft.View.Options, cluster, version)),
        _ => cluster,
    };

    /// <summary>Adds the old programs. Call it after hashing, so that the pod which upgraded the branch goes on serving it.</summary>
    public static void AddTo(V1Pod pod, BranchDraft draft, DatabaseCluster cluster, ComputeImages old)
    {
        if (IsPending(draft))
        {
            int from = draft.Cluster.Spec.Postgres.Version;
            var environment = new UpgradeEnvironment { OldBin = OldPrograms.Bin(from), CharIsSigned = draft.View.CharIsSigned };
            OldPrograms.AddTo(pod, cluster, from, old, environment);
        }
    }

    /// <summary>Notes how far the upgrade is. A branch whose upgrade has failed gets no pod until it is reset.</summary>
    /// <param name="pod">The newest pod of the branch's volume, or null.</param>
    public static void Observe(BranchDraft draft, V1Pod? pod, ComputeReport? compute)
    {
        if (IsPending(draft))
        {
            // A branch inherits the report of the cluster's own last upgrade, so a report about another version is ignored.
            var report = compute?.Upgrade?.To == draft.Status.PostgresVersion ? compute!.Upgrade : null;
            if (pod?.Ended()?.ExitCode == ImageFallback.Unusable)
            {
                report = new UpgradeReport { Stage = UpgradeStages.Failed, Failure = Endings.OfUpgrade(pod, compute) };
            }

            draft.Status = report is null ? draft.Status : draft.Status with { Upgrade = StatusOf(report) };
        }

        if (draft.Status.Upgrade is { Stage: UpgradeStages.Failed } failed)
        {
            draft.Refuse("its major upgrade has failed");
            draft.Fail(
                BranchPhases.Failed, Failed,
                $"The upgrade to PostgreSQL {draft.Status.PostgresVersion} has failed: {failed.Failure?.TrimEnd('.')}. "
                + (failed.Output is null ? "" : "status.upgrade.output has the output of pg_upgrade. ")
                + $"Fix it, then: {draft.ResetAdvice}");
        }
    }

    /// <summary>Reports a pending upgrade. Call it after the pod's plan, whose problems are more specific.</summary>
    public static void ReportPending(BranchDraft draft)
    {
        if (IsPending(draft))
        {
            draft.NotReady(
                draft.Status.Reset is null ? BranchPhases.Creating : BranchPhases.Resetting, "Upgrading",
                $"Upgrading the branch to PostgreSQL {draft.Status.PostgresVersion} ({draft.Status.Upgrade!.Stage})");
        }
    }

    private static BranchUpgradeStatus StatusOf(UpgradeReport report) => new()
    {
        Stage = report.Stage,
        Failure = report.Failure,
        Output = report.Output,
        Findings = report.Findings is { Count: > 0 } ? [.. report.FindingsInStatus()] : null,
        ExpectedPauseSeconds = report.Stage == UpgradeStages.Done ? report.ExpectedPauseSeconds() : null,
    };
}
