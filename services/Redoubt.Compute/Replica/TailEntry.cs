using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>A log entry that outlives the frame that it came in; its members are those of <see cref="LogEntry"/>.</summary>
internal readonly record struct TailEntry(LogEntryKind Kind, Lsn PrevEnd, Lsn Start, Lsn End, ulong GroupMask, byte[] Body)
{
    /// <summary>When the transaction committed that it ends; null: it commits none.</summary>
    public DateTimeOffset? CommittedAt =>
        Kind == LogEntryKind.WalRecord && new WalRecord(Start, End, Body).CommitTime is { } time ? TransactionTime.ToMoment(time) : null;

    /// <summary>True when it goes on with a record whose first bytes came before.</summary>
    public bool ContinuesRecord => Kind.IsPart() && PrevEnd > Start;

    /// <summary>Copies an entry out of its frame.</summary>
    public static TailEntry Of(in LogEntry entry) => new(entry.Kind, entry.PrevEnd, entry.Start, entry.End, entry.GroupMask, entry.Body.ToArray());

    /// <summary>True when it is what follows a position in the volume's log.</summary>
    public bool Follows(Lsn at) => ContinuesRecord ? PrevEnd == at : Start == WalAddress.NextRecordStart(at);
}
