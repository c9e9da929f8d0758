using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Cuts the next piece for the archive out of a segment's log.</summary>
internal sealed class LogCutter(SegmentContext context, SegmentLedger ledger)
{
    private const long UsualBytes = 8 << 20;

    /// <summary>Beyond this a piece may end inside a record; no record that says when a transaction ended is so long.</summary>
    private const long MostBytes = 64 << 20;
    private readonly LogFrameWriter _writer = new();
    private byte[] _buffer = [];

    /// <summary>Where the last checkpoint begins that has come by and with which a standby can begin; 0: none has.</summary>
    public ulong LastRedo { get; private set; }

    /// <summary>The frames between two positions; null: they do not read back now.</summary>
    public byte[]? Between(ulong from, ulong to)
    {
        var frames = new MemoryStream();
        foreach (var run in ledger.Chain.RunsBetween(from, to))
        {
            if (!ledger.Log.TryRead(run.At, ref _buffer, fromMemory: true))
            {
                ledger.Damage.FoundBadFrame(run);
                return null;
            }

            frames.Write(LogForPeers.Reframe(_writer, _buffer, run, from, to, positions: false).Span);
        }

        return frames.ToArray();
    }

    /// <summary>The log that follows a piece.</summary>
    /// <param name="last">The piece before.</param>
    /// <param name="durable">How far the log may be archived.</param>
    /// <returns>Null: the log does not read back now.</returns>
    public (LogObject Piece, ReadOnlyMemory<byte> Frames)? Next(LogObject last, GroupPosition durable)
    {
        var frames = new MemoryStream();
        var records = new RecordAssembler();
        ulong end = last.To, whole = last.RecordEnd;
        bool isInside = whole < end;
        long time = last.Time;
        while (end < durable.GroupEnd && (frames.Length < UsualBytes || (whole < end && frames.Length < MostBytes)))
        {
            // Log that is archived already may be removed meanwhile.
            var runs = ledger.Chain.RunsBetween(end, durable.GroupEnd, 1);
            if (runs.Count == 0 || runs[0].From > end)
            {
                return null;
            }

            foreach (var run in runs)
            {
                if (!ledger.Log.TryRead(run.At, ref _buffer, fromMemory: true))
                {
                    ledger.Damage.FoundBadFrame(run);
                    return null;
                }

                var frame = LogForPeers.Reframe(_writer, _buffer, run, end, durable.GroupEnd, positions: false);
                if (frame.Length == 0)
                {
                    return null;
                }

                frames.Write(frame.Span);
                foreach (var entry in LogFrame.Checked(frame.Span).Entries)
                {
                    end = entry.End.Value;
                    whole = entry.Kind.EndsRecord() ? end : whole;
                    if (context.Group == 0 && !isInside && entry.Kind != LogEntryKind.Import && records.TryTake(entry, out var record))
                    {
                        time = TransactionTime.TryRead(record, out long ended) ? Math.Max(time, ended) : time;
                        LastRedo = ControlState.RedoOf(record)?.Value ?? LastRedo;
                    }

                    isInside &= !entry.Kind.EndsRecord();
                }
            }
        }

        return (new LogObject(context.Group, last.To, end, end == durable.GroupEnd ? Math.Max(durable.At, whole) : whole, time), frames.GetBuffer().AsMemory(0, (int)frames.Length));
    }
}
