using System.Diagnostics;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.LogFiles;

internal sealed partial class SegmentLog
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    private readonly Lock _appendLock = new();
    private readonly ManualResetEventSlim _stopping = new();
    private readonly DirectWriter _writer;
    private readonly List<LogFileEnd> _ends = [];  // of earlier files, that the log does not say yet
    private volatile bool _givesUp;
    private volatile bool _isWriterParked;
    private bool _failing;
    private long _writtenAt;

    /// <summary>Makes frames durable and tells the sink. Tries again, for ever, while the disk is full or fails and their writer's stream goes on.</summary>
    /// <exception cref="ObjectDisposedException">The log is closed, or the stream has ended; the frames may or may not be durable.</exception>
    public void Append(IReadOnlyList<PendingAppend> frames)
    {
        while (!TryAppend(frames))
        {
            // It would hold its thread for as long as the disk fails.
            ObjectDisposedException.ThrowIf(_givesUp || frames[0].Writer is { IsReplaced: true }, this);

            // Not under the lock: nobody else waits for longer than an attempt takes.
            _disk.AwaitRetry(_stopping, RetryAfter);
        }
    }

    /// <summary>The log is about to be closed: an append that fails is not tried again.</summary>
    public void GiveUpRetries() => _givesUp = true;

    private bool TryAppend(IReadOnlyList<PendingAppend> frames)
    {
        lock (_appendLock)
        {
            ObjectDisposedException.ThrowIf(_stopping.IsSet || frames[0].Writer is { HasFailed: true }, this);
            if (Admits?.Invoke(frames) == false)
            {
                // The refusal of a stream that has a successor says nothing of the log, which may take that one's frames.
                ObjectDisposedException.ThrowIf(frames[0].Writer is { IsReplaced: true }, this);
                _failing = true;
                _sink.Failing(new IOException("the remaining space is reserved for the page store"));
                return false;
            }

            try
            {
                Write(frames);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Another file would take the frames, behind a gap that only a start could see.
                _loss ??= _current is { IsGone: true } gone ? Gone(gone) : null;
                _failing = true;
                _sink.Failing(e);

                // After a failed write or fsync nobody knows what the file holds: it is not written again.
                GiveUpFile();
                return false;
            }

            if (_failing)
            {
                _failing = false;
                _sink.Failing(null);
            }

            _sink.Durable(frames);
            return true;
        }
    }

    /// <summary>Writes a mark behind the last frame, so that damage to it cannot be taken for a batch that a crash tore; under load the next batch says as much.</summary>
    /// <param name="mark">What was promised.</param>
    /// <param name="idle">Only when nothing was written for so long: a writer never waits for it.</param>
    public void Mark(LogMark mark, TimeSpan idle)
    {
        lock (_appendLock)
        {
            if (_stopping.IsSet || PretendFull || _loss is not null || _current is not { IsMarked: false } file
                || Stopwatch.GetElapsedTime(_writtenAt) < idle)
            {
                return;
            }

            try
            {
                int footprint = LogEnvelope.Footprint(LogMark.Length);
                if (footprint > file.Size - file.End)
                {
                    // It is full, or given up.
                    Rotate(footprint);
                    file = _current;
                }

                WriteBeside(file, EnvelopeKind.Mark, [mark], LogMark.Length, static (m, body) => m.Write(body));
                file.IsMarked = true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                GiveUpFile();
            }
        }
    }

    /// <summary>Closes its files until their next use, and gives back the space and the memory that wait for more WAL.</summary>
    public void Park()
    {
        lock (_appendLock)
        {
            if (_stopping.IsSet || _next is { IsCompleted: false })
            {
                return;
            }

            if (Interlocked.Exchange(ref _next, null) is { IsCompletedSuccessfully: true } prepared)
            {
                Remove(prepared.Result);
            }

            KeepSpares(0);
            _writer.Park();
            _current?.FreeTail();
            ReleaseMemory();
            lock (_filesLock)
            {
                foreach (var file in _files.Values)
                {
                    file.Handle.Park();
                }

                _isWriterParked = true;
            }
        }
    }

    public void Dispose()
    {
        _stopping.Set();
        lock (_appendLock)
        {
            try
            {
                _next?.Wait();
            }
            catch (AggregateException)
            {
                // A file that could not be prepared; it is made again when needed.
            }

            _writer.Dispose();
            _recent.Clear();
            foreach (var file in _files.Values.Concat(_retired))
            {
                file.Dispose();
            }

            if (_next is { IsCompletedSuccessfully: true })
            {
                _next.Result.Dispose();
            }
        }
    }

    private void Write(IReadOnlyList<PendingAppend> batch)
    {
        if (_loss is { } loss)
        {
            throw new IOException(loss);
        }

        _isWriterParked = false;
        int next = 0;
        while (next < batch.Count)
        {
            if (PretendFull)
            {
                throw new IOException("No space left on device (drill)");
            }

            int footprint = LogEnvelope.Footprint(batch[next].Bytes.Length);
            if (_current is null || footprint > _current.Size - _current.End)
            {
                Rotate(footprint);
            }

            var file = _current!;
            int begin = file.End, length = 0, first = next;
            for (int i = next; i < batch.Count && begin + length + (footprint = LogEnvelope.Footprint(batch[i].Bytes.Length)) <= file.Size; i++)
            {
                length += footprint;
            }

            var staging = _writer.Reserve(file, length);
            for (int filled = 0; filled < length; next++)
            {
                var frame = batch[next];
                var place = staging.Slice(filled, LogEnvelope.Footprint(frame.Bytes.Length));
                new LogEnvelope(frame.Bytes.Length, file.Sequence, begin + filled, file.SyncedTo).Write(place);
                frame.Bytes.Span.CopyTo(place[LogEnvelope.Length..]);
                place[(LogEnvelope.Length + frame.Bytes.Length)..].Clear();
                frame.At = new Chain.LogAddress(file.Sequence, begin + filled + LogEnvelope.Length, frame.Bytes.Length);
                filled += place.Length;
            }

            file.RecentBase = _recent.Add(staging) - begin;
            long began = Stopwatch.GetTimestamp();
            _writer.Write(file, length);

            // After the write and before its acknowledgement. It costs one look into the kernel's cache of names.
            if (file.IsGone)
            {
                throw new IOException(Gone(file));
            }

            _metrics.Synced(Stopwatch.GetElapsedTime(began), length);
            file.End = file.SyncedTo = begin + length;
            file.IsMarked = false;
            _writtenAt = Stopwatch.GetTimestamp();
            var spans = new CommitSpans(Volume, (began, _writtenAt), length);
            for (; first < next; first++)
            {
                var frame = batch[first];
                spans.Record(frame);
                file.Add(new IndexedFrame(frame.Epoch, frame.From, ChainEnd.Of(frame.Marks), frame.At.Offset, frame.At.Length));
            }
        }
    }

    /// <summary>Durably writes something else than frames at a file's end.</summary>
    private void WriteBeside<T>(LogFile file, EnvelopeKind kind, List<T> bodies, int bodyLength, WriteBody<T> write)
    {
        int footprint = LogEnvelope.Footprint(bodyLength), length = footprint * bodies.Count;
        var place = _writer.Reserve(file, length);
        place.Clear();
        for (int i = 0; i < bodies.Count; i++)
        {
            var one = place[(i * footprint)..];
            new LogEnvelope(bodyLength, file.Sequence, file.End + (i * footprint), file.SyncedTo, kind).Write(one);
            write(bodies[i], one.Slice(LogEnvelope.Length, bodyLength));
        }

        file.RecentBase = _recent.Add(place) - file.End;
        _writer.Write(file, length);
        file.End = file.SyncedTo = file.End + length;
    }

    private delegate void WriteBody<T>(T value, Span<byte> body);

    private void GiveUpFile()
    {
        if (_current is { } file && file.End < file.Size && !PretendFull)
        {
            _ends.Add(new LogFileEnd(file.Sequence, file.End));
            file.End = file.Size;
            file.IsGivenUp = file.IsSuspect = true;
        }
    }
}
