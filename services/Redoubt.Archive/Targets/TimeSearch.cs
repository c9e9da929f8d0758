using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Archive.Targets;

/// <summary>
/// Turns a time into an LSN, by the rule that every command uses: the point is after the last transaction that ended, or was prepared, at
/// or before the time. The search ends at the first transaction that ended later.
/// </summary>
/// <remarks>
/// PostgreSQL's recovery instead stops just before the later transaction's last record. That would keep changes which the transaction made
/// in place, such as the mark with which <c>DROP DATABASE</c> makes a database invalid.
/// </remarks>
public sealed class TimeSearch(DateTimeOffset target)
{
    private readonly RecordAssembler _records = new();
    private readonly long _target = TransactionTime.Of(target);
    private bool _hasBegun;

    /// <summary>The point so far; invalid while no transaction was at or before the time.</summary>
    public Lsn Point { get; private set; }

    /// <summary>The newest time of a transaction up to <see cref="Point"/> (<c>TimestampTz</c>); 0: there is none.</summary>
    public long Time { get; private set; }

    /// <summary>The first transaction that ended after the time; null until it has come.</summary>
    public (Lsn End, DateTimeOffset Time)? Next { get; private set; }

    /// <summary>Takes the result that storage has found in its summaries, in place of all entries. It lacks <see cref="Time"/>.</summary>
    public void Take(FindTimeReply found)
    {
        Point = new Lsn(found.Point);
        Next = found.NextEnd == 0 ? null : (new Lsn(found.NextEnd), TransactionTime.ToMoment(found.NextTime));
    }

    /// <summary>Takes the next entry of the log. The first one may be anywhere, also inside a long record.</summary>
    /// <exception cref="LogFrameException">Parts of a long record are missing.</exception>
    /// <exception cref="WalFormatException">A transaction's record contradicts itself.</exception>
    public bool Take(in LogEntry entry)
    {
        if (Next is not null)
        {
            return false;
        }

        if (entry.Kind == LogEntryKind.Import || (!_hasBegun && entry.Kind.IsPart() && entry.Start < entry.PrevEnd))
        {
            return true;
        }

        _hasBegun = true;
        if (!_records.TryTake(entry, out var record))
        {
            return true;
        }

        bool ends = TransactionTime.TryRead(record, out long time);
        if ((ends || TransactionTime.TryReadPrepared(record, out time)) && time <= _target)
        {
            Point = entry.End;
            Time = Math.Max(Time, time);
        }
        else if (ends)
        {
            Next = (entry.End, TransactionTime.ToMoment(time));
        }

        return Next is null;
    }
}
