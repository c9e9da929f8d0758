using Redoubt.Control.Imports;

namespace Redoubt.Orchestration.Imports;

/// <summary>
/// The workflow of a logical import: the target follows the source until the cutover (docs/internals/import.md). In an export the cluster
/// is the source. After a cutover with reverse replication the two have changed places, and a rollback is a second cutover.
/// </summary>
internal static class LogicalImport
{
    /// <summary>The recorded progress of the import. <see cref="Switched"/> is the point of no return.</summary>
    public enum Stage { None, Copying, Following, Locked, Switched, Opened, Released, Cancelling, Cancelled }

    /// <summary>The recorded progress of one database. The import may drop a database on the target only after claiming it.</summary>
    public enum Copy { New, Claimed, Filled, Indexed, Subscribed }

    /// <summary>A step that fails or is killed is repeated from its start.</summary>
    public enum Step
    {
        Check, Begin, CopyRoles, Claim, CopyRows, BuildIndexes, Subscribe, RecordFollowing, Verify,
        Prepare, RecordLock, Lock, Drain, Unlock, RemoveReverse, RecordSwitch, Open, ReleaseSource, Reverse,
        RecordCancel, ClearTarget, ClearSource, RecordCancelled, Abandon, RecordSkips, Resume,
    }

    /// <summary>Returns the next steps. There are none while the target only follows the source, or when the import has ended.</summary>
    public static Step[] Plan(View view) => view switch
    {
        // The other server has not gone back with the data: a repeated step would lock its clients out, or drop what they have written.
        { IsRewound: true } => view is { Goal: ImportGoal.Cancel, IsAbandoned: false } ? [Step.Abandon] : [],

        { Stage: Stage.None, Goal: ImportGoal.Cancel or ImportGoal.Rollback } or { Stage: Stage.None, IsRefused: true } => [],
        { Stage: Stage.None, IsChecked: false } => [Step.Check],
        { Stage: Stage.None } => view.Goal == ImportGoal.Check ? [] : [Step.Begin],
        { Stage: Stage.Copying or Stage.Following, Goal: ImportGoal.Cancel } => [Step.RecordCancel],
        { Stage: Stage.Copying or Stage.Following, HasNewSkips: true } => [Step.RecordSkips],
        { Stage: Stage.Copying or Stage.Following, HasFailure: true } => view.IsFailed ? [] : [Step.Resume],

        // A database is finished before the next begins, so that only one slot holds WAL back.
        { Stage: Stage.Copying, HasRoles: false } => [Step.CopyRoles],
        { Stage: Stage.Copying, Next: Copy.New } => [Step.Claim],
        { Stage: Stage.Copying, Next: Copy.Claimed } => [Step.CopyRows],
        { Stage: Stage.Copying, Next: Copy.Filled } => [Step.BuildIndexes],
        { Stage: Stage.Copying, Next: Copy.Indexed } => [Step.Subscribe],
        { Stage: Stage.Copying } => [Step.RecordFollowing],

        { Stage: Stage.Following, WantsSwitch: false, HasReverse: true } => [Step.RemoveReverse],
        { Stage: Stage.Following, IsVerifyDue: true } => [Step.Verify],
        { Stage: Stage.Following, WantsSwitch: true } => view.IsPrepared ? [Step.RecordLock] : [Step.Prepare],

        // How to undo the lock is recorded before the source is touched.
        { Stage: Stage.Locked, WantsSwitch: false } => [Step.Unlock],
        { Stage: Stage.Locked } => view.IsDrained ? [Step.RecordSwitch] : [Step.Lock, Step.Drain],

        // The forward subscription and its slot are gone before the reverse one starts: rows cannot echo.
        { Stage: Stage.Switched } => [Step.Open],
        { Stage: Stage.Opened } => [Step.ReleaseSource],
        { Stage: Stage.Released, HasReverse: true } => [Step.Reverse],
        { Stage: Stage.Released, IsVerifyDue: true } => [Step.Verify],

        // The cluster's own side comes first, because the other server may never answer again.
        { Stage: Stage.Cancelling } =>
        [
            .. view.ClusterIsSource ? [Step.ClearSource, Step.ClearTarget] : new[] { Step.ClearTarget, Step.ClearSource },
            view.HasReverse ? Step.RemoveReverse : Step.RecordCancelled,
        ],
        _ => [],
    };

    /// <summary>Maps the recorded state to a milestone. No step leads to an earlier milestone.</summary>
    public static ImportMilestone MilestoneOf(Stage stage, bool isReversed, bool hasReverse) => stage switch
    {
        Stage.None => ImportMilestone.None,
        Stage.Cancelled => isReversed ? ImportMilestone.Complete : ImportMilestone.Cancelled,
        Stage.Released when !hasReverse => isReversed ? ImportMilestone.RolledBack : ImportMilestone.Complete,
        Stage.Switched or Stage.Opened or Stage.Released => isReversed ? ImportMilestone.SwitchedBack : ImportMilestone.Switched,
        _ => isReversed ? ImportMilestone.Reversed : ImportMilestone.Begun,
    };

    /// <summary><see cref="IsChecked"/>, <see cref="IsPrepared"/> and <see cref="IsDrained"/> are lost in a kill.</summary>
    public sealed record View(ImportGoal Goal, Stage Stage)
    {
        /// <summary>The state of the first database that is not subscribed.</summary>
        public Copy Next { get; init; }

        public bool HasRoles { get; init; }

        public bool ClusterIsSource { get; init; }

        /// <summary>The first cutover is over, and the old server is the target.</summary>
        public bool IsReversed { get; init; }

        /// <summary>Parts of the reverse replication may exist, and do not run yet.</summary>
        public bool HasReverse { get; init; }

        /// <summary>The present request was refused.</summary>
        public bool IsRefused { get; init; }

        /// <summary>The copy has stopped at an error that does not pass by itself.</summary>
        public bool HasFailure { get; init; }

        /// <summary>That failure occurred under the present request.</summary>
        public bool IsFailed { get; init; }

        public bool HasNewSkips { get; init; }

        public bool IsVerifyDue { get; init; }

        public bool IsChecked { get; init; }

        public bool IsPrepared { get; init; }

        /// <summary>The target has all that the locked source has.</summary>
        public bool IsDrained { get; init; }

        /// <summary>The recorded state is earlier than <see cref="ImportOrder.Reached"/>, as after a restore.</summary>
        public bool IsRewound { get; init; }

        /// <summary>The replication named in a rewound record has been removed. This flag does not survive a kill either.</summary>
        public bool IsAbandoned { get; init; }

        public bool WantsSwitch => !IsRefused && Goal == (IsReversed ? ImportGoal.Rollback : ImportGoal.Cutover);
    }
}
