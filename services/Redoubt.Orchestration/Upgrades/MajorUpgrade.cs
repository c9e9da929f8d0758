using Redoubt.Control.Upgrades;

namespace Redoubt.Orchestration.Upgrades;

/// <summary>
/// The workflow of a major upgrade (docs/decisions/0199). An agent upgrades a branch, first of the running cluster and then of the stopped
/// one. The cluster then gets a new volume that is restored from that branch. No byte of the old volume changes, so the old version can
/// serve again at any time before <see cref="Step.Switch"/>, which is one write.
/// </summary>
internal static class MajorUpgrade
{
    /// <summary>How long a rehearsal may take, because pg_upgrade can hang. It must leave time to rebuild large indexes.</summary>
    public static readonly TimeSpan RehearsalDeadline = TimeSpan.FromHours(12);

    /// <summary>Why a rehearsal ends at <see cref="RehearsalDeadline"/>.</summary>
    public static readonly string RehearsalOverdue =
        FormattableString.Invariant($"pg_upgrade has not finished its rehearsal within {RehearsalDeadline.TotalHours:0} hours");

    /// <summary>What a pause takes beside the agent's stages: the drain, two snapshots, and the starts of storage and PostgreSQL.</summary>
    private static readonly TimeSpan Overhead = TimeSpan.FromSeconds(3), ShortestDeadline = TimeSpan.FromMinutes(2);

    /// <summary>The phase that the platform (the operator or the supervisor) has recorded.</summary>
    public enum Phase
    {
        /// <summary>No upgrade is under way. The record may hold the outcome of the last attempt.</summary>
        Idle,

        /// <summary>The ids of the rehearsal's branch are recorded. The cluster serves.</summary>
        Rehearsing,

        /// <summary>The rehearsal's report is recorded. The cluster serves.</summary>
        Rehearsed,

        /// <summary>The ids of the second branch and of the new volume are recorded. The cluster serves.</summary>
        Preparing,

        /// <summary>The deadline of the pause is recorded. No compute of the old version starts.</summary>
        Pausing,

        /// <summary>The reason for giving up is recorded. The old version serves again.</summary>
        Abandoning,
    }

    public enum Step
    {
        /// <summary>Records <see cref="Phase.Rehearsing"/>.</summary>
        BeginRehearsal,

        /// <summary>Starts the agent for the recorded branch, once. It waits for that branch.</summary>
        StartJob,

        /// <summary>Branches from the present state in a rehearsal, otherwise from the kept snapshot.</summary>
        CreateBranch,

        Wait,

        /// <summary>Records <see cref="Phase.Rehearsed"/>.</summary>
        RecordRehearsal,

        StopJob,
        DeleteBranch,

        /// <summary>Shows the user the <see cref="Unaccepted"/> findings. A command then exits; the operator waits for consent.</summary>
        AskConsent,

        /// <summary>Records <see cref="Phase.Preparing"/>.</summary>
        BeginUpgrade,

        /// <summary>Records <see cref="Phase.Pausing"/>.</summary>
        BeginPause,

        /// <summary>Stops all computes. The primary drains the gateways first.</summary>
        StopComputes,

        /// <summary>Takes the snapshot that a rollback restores.</summary>
        KeepPresent,

        SnapshotBranch,

        /// <summary>Records the new volume and version, and <see cref="Phase.Idle"/>.</summary>
        Switch,

        /// <summary>Records <see cref="Phase.Abandoning"/> with <see cref="WhyAbandoned"/>.</summary>
        Abandon,

        DropKept,

        /// <summary>Records <see cref="Phase.Idle"/> and the failure. The same request is not tried again.</summary>
        End,
    }

    public static Step[] Plan(View view) => view switch
    {
        { Phase: Phase.Idle } => view.IsWanted ? [Step.BeginRehearsal] : [],
        { Phase: Phase.Abandoning or Phase.Rehearsed, HasJob: true } => [Step.StopJob],
        { Phase: Phase.Abandoning or Phase.Rehearsed, HasBranch: true } => [Step.DeleteBranch],
        { Phase: Phase.Abandoning } => view.IsKept ? [Step.DropKept] : [Step.End],
        _ when WhyAbandoned(view) is not null => [Step.Abandon],
        { Phase: Phase.Rehearsed } => Unaccepted(view).Count > 0 ? [Step.AskConsent] : [Step.BeginUpgrade],
        { Phase: Phase.Rehearsing or Phase.Preparing, HasJob: false } => [Step.StartJob],
        { Phase: Phase.Rehearsing, HasBranch: false } => [Step.CreateBranch],
        { Phase: Phase.Rehearsing, Report.Stage: UpgradeStages.Done } => [Step.RecordRehearsal],
        { Phase: Phase.Preparing, Report.Stage: UpgradeStages.Waiting } => [Step.BeginPause],
        { Phase: not Phase.Pausing } => [Step.Wait],

        // The snapshot must include every commit, so the upgrade waits for all computes to end, even on a lost node.
        { HasComputes: true } => [Step.StopComputes],
        { IsKept: false } => [Step.KeepPresent],
        { HasBranch: false } => [Step.CreateBranch],
        { Report.Stage: not UpgradeStages.Done } or { Report: null } => [Step.Wait],
        { HasBranchSnapshot: false } => [Step.SnapshotBranch],
        _ => [Step.Switch],
    };

    /// <summary>Why an attempt that is under way must end; null: it goes on.</summary>
    public static string? WhyAbandoned(View view) => view switch
    {
        { IsWanted: false } => "it was cancelled",
        { Obstacle: { } obstacle } => obstacle,
        { Report: { Stage: UpgradeStages.Failed } report } => report.Failure ?? "its agent has failed",
        { Phase: Phase.Pausing, HasJob: false } => "its agent has ended",
        { Phase: Phase.Rehearsing, IsOverdue: true } => RehearsalOverdue,
        { IsOverdue: true } => "it has not finished in time",
        { Phase: Phase.Preparing or Phase.Pausing } when Unaccepted(view) is [var first, ..] =>
            $"this has appeared since the rehearsal: {first.Message.TrimEnd('.')}",
        _ => null,
    };

    /// <summary>The findings that need a consent which the user has not given.</summary>
    public static IReadOnlyList<UpgradeFinding> Unaccepted(View view) =>
    [
        .. view.Findings.Concat(view.Report?.Findings ?? [])
            .Where(finding => UpgradeFindingKinds.NeedingConsent.Contains(finding.Kind) && !view.Accepted.Contains(finding.Kind)),
    ];

    /// <summary>The pause that a rehearsal predicts.</summary>
    public static TimeSpan ExpectedPause(UpgradeReport rehearsal) =>
        Overhead + TimeSpan.FromMilliseconds(rehearsal.StagesMs?.Values.Sum() ?? 0);

    /// <summary>How long a pause may last before it is abandoned: three times the expected pause, and two minutes at least.</summary>
    public static TimeSpan Deadline(TimeSpan expected) => 3 * expected > ShortestDeadline ? 3 * expected : ShortestDeadline;

    /// <summary>The finding for a pause that is longer than the gateways hold clients; null: there is none.</summary>
    /// <param name="hold">How long a gateway holds a client, also for a cluster that has none.</param>
    public static UpgradeFinding? LongPause(TimeSpan expected, TimeSpan hold) => expected <= hold ? null : new(
        UpgradeFindingKinds.LongPause,
        FormattableString.Invariant($"The pause will take about {expected.TotalSeconds:0} s, ")
            + FormattableString.Invariant($"and a client that waits for more than {hold.TotalSeconds:0} s gets an error."));

    public sealed record View
    {
        public required Phase Phase { get; init; }

        /// <summary>A newer version is asked for, and that request has not failed.</summary>
        public required bool IsWanted { get; init; }

        /// <summary>Why the platform cannot go on, such as a refusal of storage or a restart of the supervisor; null: it can.</summary>
        public string? Obstacle { get; init; }

        /// <summary>The platform's findings as of now, and from <see cref="Phase.Rehearsed"/> on the rehearsal's too.</summary>
        public IReadOnlyList<UpgradeFinding> Findings { get; init; } = [];

        /// <summary>The kinds of findings that the user consents to.</summary>
        public IReadOnlyCollection<string> Accepted { get; init; } = [];

        /// <summary>The agent of the recorded branch exists. One that has ended by itself has a failed <see cref="Report"/>.</summary>
        public bool HasJob { get; init; }

        /// <summary>That agent's report; null until it answers.</summary>
        public UpgradeReport? Report { get; init; }

        /// <summary>Storage has the recorded branch. In the phases that delete the branch, true means that storage may have it.</summary>
        public bool HasBranch { get; init; }

        public bool HasComputes { get; init; }

        /// <summary>The rollback snapshot of this attempt exists. See <see cref="Step.KeepPresent"/>.</summary>
        public bool IsKept { get; init; }

        public bool HasBranchSnapshot { get; init; }

        /// <summary>The phase has outlasted <see cref="RehearsalDeadline"/> or <see cref="Deadline"/>.</summary>
        public bool IsOverdue { get; init; }
    }
}
