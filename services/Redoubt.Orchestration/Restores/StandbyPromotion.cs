using Redoubt.Wal;

namespace Redoubt.Orchestration.Restores;

/// <summary>
/// Ends a standby cluster's following once it has all that was archived when that was asked for. The end is recorded before a compute hears
/// of it, so whatever dies from then on comes back as the primary, and never takes up the other cluster's log behind its own.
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
    /// <param name="IsForced">With the WAL that it has.</param>
    /// <param name="IsSuperseded">An in-place restore has replaced the volume that it follows.</param>
    /// <param name="End">Of the archive; null: not looked up yet.</param>
    /// <param name="Replayed">Null: not known.</param>
    public sealed record View(bool IsWanted, bool IsForced, bool IsSuperseded, Lsn? End, Lsn? Replayed);
}
