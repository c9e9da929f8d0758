using Redoubt.Control.Status;

namespace Redoubt.Storage.Rollbacks;

/// <summary>Status and log messages about disks that were rolled back.</summary>
internal static partial class RollbackMessages
{
    public const string Unchecked = "just started: does not vote until other copies or the issuer have confirmed that its disk is current";

    public const string Abandoned = "this disk is from before the volume was restored from other disks; to go back to it, "
        + "put back or empty all the others; if the volume is open, empty it";

    public const string Waiting = SegmentReport.FormerMember;

    private static readonly TimeSpan ShownFor = TimeSpan.FromDays(1);

    /// <summary>What happened to a disk lately; empty: nothing.</summary>
    /// <param name="isWaiting">It is a former member.</param>
    public static string Describe(DiskMemory memory, string name, bool isWaiting, TimeProvider time) => memory.Rollback switch
    {
        RollbackKind.Abandoned => $"{name}: {Abandoned}",
        not RollbackKind.NoticedLate when isWaiting => $"{name}: {Waiting}",
        _ when time.GetUtcNow().ToUnixTimeMilliseconds() - memory.RollbackUnixMs > ShownFor.TotalMilliseconds => "",
        RollbackKind.Noticed => $"the disk of {name} was put back to an older state, and has been rebuilt from the other copies",
        RollbackKind.NoticedLate => $"the disk of {name} was put back to an older state and voted before that was noticed: "
            + "commits may be lost; check the newest data, and restore from the archive if any is missing",
        RollbackKind.Restored => "the storage disks were put back to an older state, and the volume continues from there: "
            + "later commits may be lost; restore from the archive if you need them",
        _ => "",
    };

    [LoggerMessage(1550, LogLevel.Warning,
        "group {Group}: disk {Disk} was put back: {Witness} has seen its version {Version}; it is the learner {NewDisk} now")]
    public static partial void DiskPutBack(this ILogger log, int group, string disk, string witness, ulong version, string newDisk);
}
