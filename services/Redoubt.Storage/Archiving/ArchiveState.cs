using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>How far the archive of a group is, as one copy knows it.</summary>
/// <param name="End">End of the group's log in it; 0: not known.</param>
/// <param name="At">Volume LSN at which it is complete with that.</param>
/// <param name="Time">When the newest transaction in it ended (<c>TimestampTz</c>); of group 0 only.</param>
/// <param name="IsWriter">This copy writes it.</param>
/// <param name="LagMs">For so long there has been durable log that is not in it.</param>
/// <param name="Bytes">What this copy has stored since it started.</param>
/// <param name="Base">LSN of the newest base; 0: none is known.</param>
/// <param name="Problem">Why it does not get on; null: it does.</param>
internal sealed record ArchiveState(ulong End, ulong At, long Time, bool IsWriter, long LagMs, long Bytes, ulong Base, string? Problem)
{
    public static readonly ArchiveState Unknown = new(0, 0, 0, false, 0, 0, 0, null);

    /// <summary>What can be restored; null: this copy is not the writer, or has not audited the archive yet.</summary>
    public ArchiveHealth? Health { get; init; }

    /// <summary>End of the log that <see cref="Time"/> covers. <see cref="End"/> can be ahead of it.</summary>
    public ulong TimedEnd { get; init; }

    /// <summary>The archive is not this copy's own: <see cref="Problem"/> says why.</summary>
    public bool IsMismatch { get; init; }

    /// <summary>When the newest transaction in it ended; null: not known.</summary>
    public DateTimeOffset? LastCommit => Time == 0 ? null : TransactionTime.ToMoment(Time);
}
