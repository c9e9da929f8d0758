using Redoubt.Control.Imports;
using Redoubt.Migration.Fencing;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Builds the status report of a logical import.</summary>
internal static class ImportReports
{
    /// <summary>
    /// Builds the report, or returns null while it must wait. It waits while a milestone is being saved, because whoever sees the later
    /// phase must learn of the milestone too. After a cutover, it also delays the answer to a cancel until a last check for late writes.
    /// </summary>
    public static ImportReport? Of(ImportRun run, ImportSteps steps, Follower follower, Maintenance maintenance)
    {
        var recorded = run.Recorded;
        var report = run.Rewound?.Report(run.Order)
            ?? OfRecord(run, steps, follower, maintenance.Warning) with { Reached = recorded.ToString() };
        bool awaitsLook = run is { Order.Goal: ImportGoal.Cancel, Record: { Stage: Stage.Released, HasEnded: true } }
            && maintenance.LookedFor != ImportRun.RequestOf(run.Order);
        return (run.Record.Milestone > recorded || awaitsLook) && run.Problem is null ? null : report;
    }

    /// <param name="lack">What the target lacks of the source, as found by the maintenance; null if nothing.</param>
    private static ImportReport OfRecord(ImportRun run, ImportSteps steps, Follower follower, string? lack)
    {
        var (order, record) = (run.Order, run.Record);
        var view = steps.ViewOf(order);

        // Until the record is read, it is unknown whether a cancel has anything to remove.
        string phase = !run.IsLoaded && order.Goal == ImportGoal.Cancel ? ImportPhases.Cancelling
            : Phase(view, view.IsFailed || (view.IsReversed && follower.Failure is not null));
        var watched = view.Stage is Stage.Copying or Stage.Following && order.Goal != ImportGoal.Cancel ? follower : null;
        bool isCopying = view.Stage == Stage.Copying, hasBytes = view.Stage is not (Stage.None or Stage.Cancelling or Stage.Cancelled);
        long copied = isCopying ? Math.Min(record.BytesTotal, record.BytesCopied + run.Progress.Bytes) : record.BytesTotal;

        // A refusal is withheld until the source is unlocked, so that it takes writes again before the user hears of it.
        bool isUndoing = view.Stage == Stage.Locked && run.Problem is null;
        return new ImportReport
        {
            Id = order.Id,
            Request = order.Request,
            Phase = phase,
            Server = run.Uri?.ToString(),
            Message = steps.Current is null ? Resting(phase) : run.Message,
            Refusal = isUndoing ? null : steps.RefusalOf(order) ?? Pointless(order, view),
            Problem = Failure(view, record) ?? watched?.Failure ?? run.Problem ?? watched?.Problem,
            Findings = run.Findings,
            Warnings =
            [
                .. watched is not null && lack is not null ? [lack] : (string[])[], .. record.Warnings,
                .. record.Databases.Select(database => OldServer.HowToLift(record, database)).OfType<string>(),
            ],
            Databases = view.Stage == Stage.None ? steps.CheckedDatabases : [.. record.Databases.Select(database => database.Name)],
            BytesTotal = hasBytes ? record.BytesTotal : null,
            BytesCopied = hasBytes ? copied : null,
            LagBytes = watched?.LagBytes,
            SecondsLeft = isCopying ? run.Progress.SecondsFor(record.BytesTotal - copied) : watched?.SecondsLeft,
            PauseMs = record.PauseMs,
            // A verification that is due has no result yet, unless it cannot run, in which case the report says why.
            Verification = !view.IsVerifyDue ? record.Verification
                : !run.IsLoaded || (Failure(view, record) ?? Unverifiable(view.Stage)) is not { } problem ? null
                : new ImportVerification { Request = order.VerifyRequest, Problem = problem },
            Leftovers = view.Stage == Stage.None || record.HasEnded ? null : [.. record.Databases.SelectMany(d => Leftovers(record, d))],
        };
    }

    private static string Phase(View view, bool hasFailed) => view switch
    {
        { Stage: Stage.None, Goal: ImportGoal.Cancel } => ImportPhases.Cancelled,
        { Stage: Stage.None, IsRefused: true } or { Stage: Stage.None, Goal: ImportGoal.Rollback } => ImportPhases.Refused,
        { Stage: Stage.None } => view is { Goal: ImportGoal.Check, IsChecked: true } ? ImportPhases.Checked : ImportPhases.Checking,
        { Stage: Stage.Cancelling } or { Stage: Stage.Copying or Stage.Following, Goal: ImportGoal.Cancel } => ImportPhases.Cancelling,
        { Stage: Stage.Cancelled } => view.IsReversed ? ImportPhases.Complete : ImportPhases.Cancelled,
        { Stage: Stage.Copying or Stage.Following } when hasFailed => ImportPhases.Failed,
        { Stage: Stage.Following, HasFailure: true } => ImportPhases.Copying,
        { Stage: Stage.Copying } => view.Next >= Copy.Filled ? ImportPhases.Indexing : ImportPhases.Copying,
        { Stage: Stage.Following, WantsSwitch: false } => view.IsReversed ? ImportPhases.Reversing : ImportPhases.Following,
        { Stage: Stage.Released, HasReverse: false } => view.IsReversed ? ImportPhases.RolledBack : ImportPhases.Complete,
        _ => ImportPhases.CuttingOver,
    };

    private static string? Failure(View view, ImportRecord record) => view.IsFailed && record.Failure is { } failure
        ? $"{failure.Reason} {(failure.Reason.EndsWith('.') ? "Repeat the start to resume." : "(repeat the start to resume).")}" : null;

    /// <summary>The message of a phase in which no step runs.</summary>
    private static string? Resting(string phase) => phase switch
    {
        ImportPhases.Checked => "Nothing prevents the copy.",
        ImportPhases.Following => "The target follows the source, and is ready for the cutover.",
        ImportPhases.Reversing => "The new server takes writes, and the old one follows it.",
        ImportPhases.Complete => "The new server takes writes.",
        ImportPhases.RolledBack => "The old server takes writes again.",
        ImportPhases.Cancelled => "Nothing is left on the source.",
        _ => null,
    };

    /// <summary>The refusal of an order that can no longer have any effect; null for other orders.</summary>
    private static string? Pointless(ImportOrder order, View view) => view switch
    {
        { Goal: ImportGoal.Rollback, IsReversed: false, HasReverse: false } or { Goal: ImportGoal.Rollback, Stage: Stage.Cancelled } =>
            "Only a cutover with reverse replication can be rolled back, while that replication runs.",
        { Goal: ImportGoal.Cutover, Stage: Stage.Cancelled, IsReversed: false } => "The import was cancelled; start a new one.",
        { Goal: ImportGoal.Cutover, Stage: Stage.Released, IsReversed: false, HasReverse: false } when order.Reverse =>
            "The cutover is over, so it is too late for reverse replication; use an export.",
        _ => null,
    };

    private static string? Unverifiable(Stage stage) => stage switch
    {
        Stage.None or Stage.Copying => "The rows are not all copied yet; verify when the target follows the source.",
        Stage.Cancelling or Stage.Cancelled => "The target no longer follows the source, so there is nothing to verify.",
        _ => null,
    };

    /// <summary>The statements that clean up the other server by hand, in case the cluster is lost.</summary>
    private static IEnumerable<string> Leftovers(ImportRecord record, DatabaseRecord database)
    {
        // The other server publishes in the forward direction of an import, and subscribes in that of an export.
        bool publishes = record.ClusterIsSource ? record.HasReverse : database.Slot.Length > 0 && record.Stage != Stage.Released;
        bool subscribes = record.ClusterIsSource ? database.Copy >= Copy.Indexed && record.Stage is not (Stage.Opened or Stage.Released)
            : record.HasReverse;
        string forward = database.Slot, back = Cutover.ReverseName(database), published = record.ClusterIsSource ? back : forward;
        List<string> statements = [.. !record.ClusterIsSource && record.Stage == Stage.Locked ? Holds.Release(database.SourceLock) : []];
        statements.AddRange(
            publishes ? [$"DROP PUBLICATION IF EXISTS {published}", $"SELECT pg_drop_replication_slot('{published}')"] : []);
        statements.AddRange(subscribes ? Subscriber.DropStatements(record.ClusterIsSource ? forward : back) : []);
        bool isFenced = (record.ClusterIsSource ? database.TargetLock : database.SourceLock).Exists(LoginFence.IsRaisedBy);
        string how = isFenced ? $" {LoginFence.HowToConnect}" : "";
        return statements.Count == 0 ? [] : [$"In database \"{database.Name}\"{how}: {string.Join("; ", statements)};"];
    }
}
