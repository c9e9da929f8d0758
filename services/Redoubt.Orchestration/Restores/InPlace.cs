namespace Redoubt.Orchestration.Restores;

/// <summary>
/// Restores a cluster under its own name: the target is recorded, PostgreSQL stops, the present state is kept, and only then the cluster
/// gets the new volume. No byte of the old one changes.
/// </summary>
internal static class InPlace
{
    public enum Obstacle { Standby, NoDatabase, StillCopying, Branches, Import }

    public enum Step { Record, StopComputes, KeepPresent, Switch }

    /// <summary>
    /// Why a cluster cannot get another volume now; null: it can. Branches would stay with the old one, and the other server of an
    /// unfinished import or export would not go back with it.
    /// </summary>
    public static Obstacle? Against(bool isStandby, bool hasDatabase, bool isCopying, bool hasBranches, bool hasImport) =>
        isStandby ? Obstacle.Standby : !hasDatabase ? Obstacle.NoDatabase : isCopying ? Obstacle.StillCopying
        : hasBranches ? Obstacle.Branches : hasImport ? Obstacle.Import : null;

    public static Step[] Plan(View view) => view switch
    {
        { IsSwitched: true } => [],
        { IsRecorded: false } => [Step.Record],

        // What a compute still commits must be kept, so its end is waited for, on a lost node too.
        { HasComputes: true } => [Step.StopComputes],
        { IsKept: false } => [Step.KeepPresent],
        _ => [Step.Switch],
    };

    public sealed record View(bool IsRecorded, bool HasComputes, bool IsKept, bool IsSwitched = false);
}
