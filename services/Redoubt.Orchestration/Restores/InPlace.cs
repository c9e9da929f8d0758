using Redoubt.Orchestration.Storage;

namespace Redoubt.Orchestration.Restores;

/// <summary>
/// The workflow of an in-place restore: the target is proven readable and recorded, PostgreSQL stops, the present state is saved, and only
/// then the cluster gets the new volume. No byte of the old one changes.
/// </summary>
internal static class InPlace
{
    public enum Obstacle { Standby, NoDatabase, StillCopying, Branches, Import, Peer }

    public enum Step { Prove, Record, StopComputes, KeepPresent, Switch }

    /// <summary>
    /// Returns why a cluster cannot get another volume now, or null if it can. Branches would stay with the old volume. The other server of
    /// an unfinished import or export would not be rolled back with the cluster. A peer could not fence a volume that it does not know.
    /// </summary>
    public static Obstacle? Against(bool isStandby, bool hasDatabase, bool isCopying, bool hasBranches, bool hasImport, bool hasPeer) =>
        isStandby switch
        {
            true => Obstacle.Standby,
            _ when !hasDatabase => Obstacle.NoDatabase,
            _ when isCopying => Obstacle.StillCopying,
            _ when hasImport => Obstacle.Import,
            _ when hasPeer => Obstacle.Peer,
            _ => hasBranches ? Obstacle.Branches : null,
        };

    /// <summary>Why a snapshot cannot be read now, as a clause; null: it can.</summary>
    public static string? AgainstSnapshot(Inventory volume, string id) => volume.Find(id) switch
    {
        _ when volume.Root.Holders == 0 => "some pages of its volume are on no storage copy that answers",
        null => "the storage of its volume does not have it",
        { Holders: 0 } => "some of its pages are on no storage copy that answers",
        _ => null,
    };

    public static Step[] Plan(View view) => view switch
    {
        { IsSwitched: true } => [],

        // The recovery target may have been deleted since it was recorded, so a process that resumes the restore proves it again.
        { IsProven: false, IsKept: false } => [Step.Prove],
        { IsRecorded: false } => [Step.Record],

        // The saved state must include every commit, so the restore waits for all computes to end, even on a lost node.
        { HasComputes: true } => [Step.StopComputes],
        { IsKept: false } => [Step.KeepPresent],
        _ => [Step.Switch],
    };

    public sealed record View(bool IsProven, bool IsRecorded, bool HasComputes, bool IsKept, bool IsSwitched = false);
}
