using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.Sockets;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>Follows one group's durable log (<see cref="TailStream"/>), from one copy until that fails or falls behind, then from another. Its user polls.</summary>
/// <param name="volume">Knows the copies.</param>
/// <param name="group">The group.</param>
/// <param name="from">Entries that end above it are wanted.</param>
/// <param name="logger">Told when the copy changes.</param>
internal sealed class GroupTail(VolumeWatch volume, int group, Lsn from, ILogger logger) : IDisposable
{
    /// <summary>Between two tries to connect.</summary>
    public const int PauseMs = 20;

    private const int MostLatenessMs = 1_500;
    private const int LookNearerMs = 1_000, LongestReturnPauseMs = 300_000;
    private readonly byte[] _received = GC.AllocateUninitializedArray<byte>(TailStream.HeaderLength + TailStream.MaxPayload);
    private int _length;
    private GrpcSegment? _segment;
    private StreamChannel? _channel;
    private ulong _last;
    private TailEntry _lastEntry;
    private ulong _lastEpoch;
    private TailEntry? _commit;     // the last one, until the volume is told
    private ulong _commitEpoch;

    /// <summary>The copy must send the last entry again before any other: storage may be an older copy of itself by now.</summary>
    private bool _awaitsLast;
    private int _failures;
    private long _failedAt;
    private long _inTimeAt;
    private long _lookNearerAt;

    /// <summary>It doubles with each return to this zone, so a copy there that keeps falling behind seldom delays the replica.</summary>
    private int _returnPauseMs = LookNearerMs;

    /// <summary>What has come and was not taken yet: in order, each once.</summary>
    public Queue<TailEntry> Entries { get; } = new();

    private ulong Position => Math.Max(from.Value, _last);

    /// <summary>Connects to a copy, unless it is connected.</summary>
    /// <returns>The descriptor to poll; -1: there is none for <see cref="PauseMs"/>.</returns>
    public int Connect()
    {
        var nearer = LeaveForNearer();
        if (_channel is null && Environment.TickCount64 - _failedAt >= PauseMs
            && (_segment = nearer ?? volume.LogSource(group, _failures)) is not null)
        {
            Span<byte> request = stackalloc byte[sizeof(ulong)];
            _awaitsLast = _last > from.Value && volume.Keeps(_segment, _last);
            BinaryPrimitives.WriteUInt64LittleEndian(request, _awaitsLast ? _last - 1 : Position);
            try
            {
                _channel = _segment.OpenStream(TailStream.Magic, epoch: 0, MostLatenessMs);
                _channel.Send(request);
                (_length, _inTimeAt) = (0, Environment.TickCount64);
            }
            catch (SocketException e)
            {
                Leave(e.Message);
            }
        }

        return _channel is null ? -1 : (int)_channel.Socket.Handle;
    }

    /// <summary>The descriptor is readable.</summary>
    /// <exception cref="OutdatedReplicaException">No copy keeps the log from there on, or it is another log.</exception>
    public void Receive()
    {
        _inTimeAt = Environment.TickCount64;
        try
        {
            _channel!.Readable();
            while (_channel is not null && _channel.TryReceive(_received.AsMemory(_length), out int count))
            {
                _length += count > 0 ? count : throw new SocketException((int)SocketError.ConnectionReset, "it ended the stream");
                TakeMessages();
            }
        }
        catch (Exception e) when (e is SocketException or LogFrameException or SegmentUnavailableException)
        {
            Leave(e.Message);
        }
    }

    /// <summary>The descriptor is not readable: a copy that is lost, or says nothing for long while others have more, is left.</summary>
    public void NoteSilence()
    {
        if (_segment is not null)
        {
            volume.NoteAwaited(_segment);
        }

        if (_segment is not null && volume.IsLost(_segment))
        {
            // Also while there is no log to miss: a promotion would wait for this copy.
            Leave("it does not answer");
        }
        else if (volume.DurableEnd(group) <= Math.Max(Position, VdlRecovery.FirstRecord))
        {
            // WAL may have come since the last look.
            _inTimeAt = Math.Max(_inTimeAt, Environment.TickCount64 - volume.SkippedMs);
        }
        else if (Environment.TickCount64 - _inTimeAt > MostLatenessMs)
        {
            Leave("it is behind");
        }
    }

    public void Dispose() => _channel?.Dispose();

    /// <summary>Closes a stream from another zone once a copy in this one can take over, and returns that copy.</summary>
    private GrpcSegment? LeaveForNearer()
    {
        long now = Environment.TickCount64;
        if (_channel is null || now < Math.Max(_lookNearerAt, _failedAt + _returnPauseMs))
        {
            return null;
        }

        _lookNearerAt = now + LookNearerMs;
        if (volume.NearerThan(_segment!, Position) is not { } nearer)
        {
            return null;
        }

        _channel.Dispose();
        (_channel, _returnPauseMs) = (null, Math.Min(2 * _returnPauseMs, LongestReturnPauseMs));
        logger.LogMovesNearer(group, nearer.Name);
        return nearer;
    }

    private void TakeMessages()
    {
        ReadOnlySpan<byte> rest = _received.AsSpan(0, _length);
        while (TailStream.TryRead(ref rest, out uint kind, out var payload))
        {
            if (kind != TailStream.Log)
            {
                string why = Encoding.UTF8.GetString(payload);
                Leave(kind == TailStream.Gone && _failures >= volume.Copies ? throw new OutdatedReplicaException(why) : why);
                return;
            }

            ulong before = _last, epoch = _segment!.Read(payload, Take);
            if (_last > before)
            {
                NoteLandmarks();
                volume.Delivered(_segment, _last, epoch);
                _failures = 0;
            }
        }

        rest.CopyTo(_received);
        _length = rest.Length;
    }

    /// <remarks>A stream that begins inside a long record brings all its parts.</remarks>
    private void Take(in LogEntry entry)
    {
        if (_awaitsLast && entry.End.Value >= _last)
        {
            if (entry.End.Value > _last || !entry.Body.SequenceEqual(_lastEntry.Body))
            {
                throw new OutdatedReplicaException($"storage has other WAL at {new Lsn(_last)} than it has sent");
            }

            _awaitsLast = false;
        }

        if (entry.End.Value > _last)
        {
            var taken = TailEntry.Of(entry);
            (_last, _lastEntry, _lastEpoch) = (entry.End.Value, taken, entry.Epoch);
            if (taken.CommittedAt is not null)
            {
                (_commit, _commitEpoch) = (taken, entry.Epoch);
            }

            Entries.Enqueue(taken);
        }
    }

    private void NoteLandmarks()
    {
        if (_commit is { } commit)
        {
            volume.History?.Note(new Landmark(group, _commitEpoch, commit));
            _commit = null;
        }

        volume.History?.Note(new Landmark(group, _lastEpoch, _lastEntry));
    }

    private void Leave(string why)
    {
        _channel?.Dispose();
        (_channel, _failedAt) = (null, Environment.TickCount64);
        if (_failures++ == 0)
        {
            logger.LogMovesOn(group, _segment!.Name, why);
        }
    }
}
