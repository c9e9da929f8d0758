using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>The group's log for one replica: what is durable, and then more as it becomes so. For one thread.</summary>
internal sealed class LogForReplica : IDisposable
{
    private readonly SegmentLedger _ledger;
    private readonly LogFrameWriter _writer = new();

    /// <summary>Never disposed: it has no handle, and may be set once more after the replica has gone.</summary>
    private readonly ManualResetEventSlim _more = new(false, spinCount: 0);
    private byte[] _frame = [];
    private ulong _at;

    /// <param name="ledger">Has the log.</param>
    /// <param name="from">Entries that end above it are wanted.</param>
    /// <exception cref="HorizonException">The log from there on is not kept any more.</exception>
    /// <exception cref="SegmentNotReadyException">Some of it is damaged.</exception>
    public LogForReplica(SegmentLedger ledger, ulong from)
    {
        _ledger = ledger;
        _at = StartOfRecord(from);
        ledger.Replicas.AddFollower(_more);
    }

    /// <summary>The next entries, in frames made anew; never one above the VDL [I]. Throws as the constructor.</summary>
    /// <param name="frames">Gets them: <see cref="TailStream.MaxPayload"/> bytes.</param>
    /// <returns>Their length; 0: no more is durable now.</returns>
    public int Read(Span<byte> frames)
    {
        _more.Reset();
        int length = 0;
        ulong before;
        do
        {
            before = _at;
            foreach (var run in _ledger.Chain.DurableRuns(_at, TailStream.FullPayload, out ulong limit))
            {
                var frame = Cut(run, limit).Span;
                frame.CopyTo(frames[length..]);
                length += frame.Length;
            }
        }
        while (length == 0 && _at != before);
        return length;
    }

    /// <summary>Waits until more has become durable since the last <see cref="Read"/>; false: nothing has, in so many milliseconds.</summary>
    public bool AwaitMore(int timeoutMs) => _more.Wait(timeoutMs);

    public void Dispose() => _ledger.Replicas.RemoveFollower(_more);

    /// <summary>A position inside a record that is there in parts becomes its start: a part says nothing without those before it.</summary>
    private ulong StartOfRecord(ulong from)
    {
        foreach (var run in _ledger.Chain.DurableRuns(from, 1, out _))
        {
            foreach (var entry in FrameOf(run).Entries)
            {
                if (entry.End.Value > from)
                {
                    return entry.Kind.IsPart() ? Math.Min(from, entry.Start.Value) : from;
                }
            }
        }

        return from;
    }

    private LogFrame FrameOf(LogRun run)
    {
        // From the disk it would come between the writes that commits wait for.
        if (_ledger.Log.TryRead(run.At, ref _frame, fromMemory: true))
        {
            return LogFrame.Checked(_frame);
        }

        _ledger.Damage.FoundBadFrame(run);
        throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"the log at {new Lsn(run.From)} is corrupt and being repaired");
    }

    private ReadOnlyMemory<byte> Cut(LogRun run, ulong limit)
    {
        var frame = FrameOf(run);
        bool begun = false;
        foreach (var entry in frame.Entries)
        {
            if (entry.End.Value <= _at || entry.PrevEnd.Value < run.From || entry.End.Value > Math.Min(run.To, limit))
            {
                continue;
            }

            _at = entry.End.Value;
            if (entry.Kind == LogEntryKind.Import)
            {
                continue; // no part of PostgreSQL's log
            }

            if (!begun)
            {
                _writer.Begin(frame.Epoch, entry.PrevEnd);
                begun = true;
            }

            _writer.Add(entry.Kind, entry.Start, entry.End, entry.GroupMask, entry.Body);
        }

        return begun ? _writer.Finish() : ReadOnlyMemory<byte>.Empty;
    }
}
