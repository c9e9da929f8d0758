using Redoubt.Control.Resources;
using Redoubt.Control.Upgrades;
using Redoubt.Orchestration.Upgrades;

namespace Redoubt.Operator.Planning;

/// <summary>Converts an agent's <see cref="UpgradeReport"/> into status fields.</summary>
internal static class UpgradeReports
{
    /// <summary>Added to the predicted pause: the new volume's pods must be scheduled, start and pass their probes.</summary>
    private static readonly TimeSpan PodStarts = TimeSpan.FromSeconds(10);

    public static int ExpectedPauseSeconds(this UpgradeReport report) =>
        (int)Math.Ceiling((MajorUpgrade.ExpectedPause(report) + PodStarts).TotalSeconds);

    public static IEnumerable<UpgradeFindingStatus> FindingsInStatus(this UpgradeReport report) =>
        (report.Findings ?? []).Select(f => new UpgradeFindingStatus { Kind = f.Kind, Message = f.Message, FromJob = true });

    /// <summary>The operator's own findings, then those of the report that say something else.</summary>
    public static IEnumerable<UpgradeFindingStatus> FindingsAfter(this UpgradeReport report, IEnumerable<UpgradeFindingStatus> own) =>
        own.Concat(report.FindingsInStatus()).DistinctBy(f => UpgradeTerms.SubjectOf(f.Kind, f.Message));
}
