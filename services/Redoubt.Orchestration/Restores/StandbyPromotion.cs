using Redoubt.Wal;

namespace Redoubt.Orchestration.Restores;

/// <summary>
/// The workflow that promotes a standby cluster, once it has all that was archived at the request. The promotion is recorded before a
/// compute is told. So after any crash it comes back as the primary, and never appends the other cluster's log to its own.
/// </summary>
internal static class StandbyPromotion
{
    public enum Step { FindEnd, Refuse, AwaitReplay, Record }

    public static Step[] Plan(View view) => view switch
    {
        { IsWanted: false } => [],
        { IsForced: true } => [Step.Record],
        { IsSuperseded: true } => [Step.Refuse],
        { End: null } => [Step.FindEnd],
        _ => view.Replayed >= view.End ? [Step.Record] : [Step.AwaitReplay],
    };

    /// <param name="IsWanted">The cluster follows an archive, and shall not.</param>
    /// <param name="IsForced">Promote with the WAL that it has.</param>
    /// <param name="IsSuperseded">An in-place restore has replaced the volume that it follows.</param>
    /// <param name="End">The end of the archive; null: not looked up yet.</param>
    /// <param name="Replayed">Null: not known.</param>
    public sealed record View(bool IsWanted, bool IsForced, bool IsSuperseded, Lsn? End, Lsn? Replayed);
}
