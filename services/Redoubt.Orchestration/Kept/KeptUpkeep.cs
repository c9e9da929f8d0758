namespace Redoubt.Orchestration.Kept;

/// <summary>
/// Decides when the storage of a kept volume runs (docs/decisions/0228). Running storage archives, rebuilds and scrubs by itself, so it
/// stops only after it has been seen whole, and starts again whenever that may no longer be true.
/// </summary>
internal static class KeptUpkeep
{
    /// <summary>The time between two scrubs of a volume whose storage has no other reason to run.</summary>
    public static readonly TimeSpan ScrubInterval = TimeSpan.FromDays(7);

    /// <summary><see cref="Stop"/> also records the disks as checked. No volume is deleted before <see cref="RecordArchived"/>.</summary>
    public enum Step { Run, RecordArchived, RecordScrub, Stop }

    public static Step[] Plan(View view) => view switch
    {
        { IsArchived: false, HasArchivedAll: true } => [Step.RecordArchived],
        { IsArchived: false } or { IsInUse: true } => [Step.Run],
        { HasSnapshots: false, Runs: true } => [Step.Stop],
        { HasSnapshots: false } or { Runs: false, AreDisksChecked: true, IsScrubDue: false } => [],
        { Runs: false } or { IsWhole: false } or { IsScrubDue: true, IsScrubbed: false } => [Step.Run],
        { IsScrubDue: true } => [Step.RecordScrub, Step.Stop],
        _ => [Step.Stop],
    };

    public sealed record View
    {
        public bool Runs { get; init; }

        /// <summary>Pages are read from it, or copied into it.</summary>
        public bool IsInUse { get; init; }

        public bool HasSnapshots { get; init; } = true;

        /// <summary>The record says that none of the volume's WAL remains to be archived.</summary>
        public bool IsArchived { get; init; }

        /// <summary>The copies report now that all WAL is archived, or the cluster has no archive.</summary>
        public bool HasArchivedAll { get; init; }

        /// <summary>Its disks are as they were when it was last seen whole.</summary>
        public bool AreDisksChecked { get; init; }

        public bool IsScrubDue { get; init; }

        public bool IsWhole { get; init; }

        public bool IsScrubbed { get; init; }
    }
}
