using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// The log's way to one segment (<see cref="LogStream"/>): connects, tells it this writer's epoch and truncations when it missed them, then sends
/// every shipment in order from the first one it lacks, and hands its acknowledgements to the writer. Connects again for ever; never holds others up:
/// nothing waits for a socket.
/// </summary>
public sealed class SegmentStream(VolumeWriter writer, GroupLog log, GrpcSegment segment, ILogger logger)
{
    private const int LatencyWeight = 8;
    private const int RegreetingMs = 2000;
    private const int AckBufferLength = 64 * LogStream.AckLength;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(1);

    /// <summary>A copy that is rebuilt answers, and should have log as soon as it counts.</summary>
    private static readonly TimeSpan RebuildDelay = TimeSpan.FromMilliseconds(100);
    private readonly Lock _sendLock = new();
    private readonly byte[] _acks = new byte[AckBufferLength];
    private int _ackBytes;
    private StreamChannel? _channel;
    private volatile Greeted? _greeted;     // the open stream, and who it is to
    private Seat _seat;                     // as of the last greeting
    private Vote? _vote;
    private TaskCompletionSource<string> _broken = new();
    private Shipment? _sending;     // what did not fit the socket: the rest of it goes first
    private int _sent;
    private bool _wantsRoom;
    private bool _compresses;
    private long _cursor;
    private long _heardAt;
    private long _regreetsUntil;
    private ulong _acknowledged;
    private ulong _sentEnd;
    private ulong _probedEnd;       // when this is acknowledged, _latency learns of it; 0: nothing is under way
    private long _probedAt;
    private long _latency;
    private ReplicaRequests? _requests; // as it said last
    private TimeSpan _delay = ShortestDelay;

    public GrpcSegment Segment => segment;

    /// <summary>True while its stream is open.</summary>
    public bool IsConnected { get; private set; }

    /// <summary>For reports: also true while it is greeted again, because the configuration has changed.</summary>
    public bool IsReachable => IsConnected || Environment.TickCount64 < Volatile.Read(ref _regreetsUntil);

    /// <summary>True when it has not acknowledged all that was sent to it.</summary>
    internal bool OwesAcknowledgement => _acknowledged < Volatile.Read(ref _sentEnd);

    /// <summary>The SCL in its last acknowledgement; for the thread that reads them.</summary>
    internal ulong Acknowledged => _acknowledged;

    /// <summary>What it said last that it has applied.</summary>
    public ulong Applied { get; private set; }

    /// <summary>It said last that its disk is so full that relations shall not grow.</summary>
    public bool IsTight { get; private set; }

    /// <summary>It said last that room is running out.</summary>
    public bool IsLow { get; private set; }

    /// <summary>Its greeting said that its history window is large, so that it can hold the WAL of the local files cheaply.</summary>
    internal bool KeepsWal { get; private set; }

    /// <summary>The partitions that the newest configuration assigns to it.</summary>
    internal Partitions Assigned { get; set; } = Partitions.All;

    /// <summary>It said last that it does not hold all of those yet.</summary>
    internal bool LacksPages { get; private set; }

    /// <summary>It said last that a replica follows the log there.</summary>
    public bool IsFollowed { get; private set; }

    /// <summary>Bytes handed to it.</summary>
    public long BytesSent { get; private set; }

    /// <summary>Runs until cancelled or fenced.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        bool told = false;
        long locatesAt = 0;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                if (!await PrepareAsync(cancellationToken).ConfigureAwait(false))
                {
                    return;
                }

                string why = await StreamAsync(cancellationToken).ConfigureAwait(false);
                logger.SegmentLost(segment.Name, segment.Group, why);
                told = true;
            }
            catch (Exception) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // Whatever it is about this segment: the others go on, and this one is tried again.
                if (!told)
                {
                    logger.SegmentLost(segment.Name, segment.Group, e.Message);
                    told = true;
                }

                if (Environment.TickCount64 >= locatesAt)
                {
                    locatesAt = Environment.TickCount64 + (long)Greeting.LocateEvery.TotalMilliseconds;
                    _ = LocateAsync(cancellationToken);
                }
            }
            finally
            {
                Disconnect();
            }

            try
            {
                await Task.Delay(_delay, cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            _delay = _delay * 2 < LongestDelay ? _delay * 2 : LongestDelay;
        }
    }

    /// <summary>How long it takes to acknowledge, smoothed (<see cref="Stopwatch"/> ticks); <see cref="long.MaxValue"/>: it has no stream.</summary>
    internal long LatencyTicks
    {
        get
        {
            lock (_sendLock)
            {
                return _channel is null ? long.MaxValue : _probedEnd == 0 ? _latency : Math.Max(_latency, Stopwatch.GetTimestamp() - _probedAt);
            }
        }
    }

    /// <summary>Sends what there is to send, as far as the socket takes it.</summary>
    /// <returns>False: there is no stream, or its socket is full.</returns>
    public bool Pump()
    {
        lock (_sendLock)
        {
            PumpLocked();
            return _channel is not null && _sending is null;
        }
    }

    /// <summary>Sends this message unless a send is still in progress (its successor will say the same or more).</summary>
    public void Heartbeat(Shipment heartbeat)
    {
        lock (_sendLock)
        {
            PumpLocked();
            if (_channel is not null && _sending is null)
            {
                heartbeat.AddReference();
                _sending = heartbeat;
                _sent = 0;
                SendRestLocked();
            }
        }
    }

    /// <summary>What to poll; false while there is no stream.</summary>
    internal bool TryGetPoll(out int descriptor, out bool wantsRoom)
    {
        lock (_sendLock)
        {
            wantsRoom = _wantsRoom;
            descriptor = _channel is null ? -1 : (int)_channel.Socket.Handle;
            return _channel is not null;
        }
    }

    /// <summary>Reads what the segment said; the last acknowledgement counts.</summary>
    internal void ReadAcks()
    {
        if (_greeted is not { Channel: var channel } greeted)
        {
            return;
        }

        try
        {
            channel.Readable();
            while (channel.TryReceive(_acks.AsMemory(_ackBytes), out int n))
            {
                if (n == 0)
                {
                    Break(channel, "the segment closed the stream");
                    return;
                }

                Acknowledge(greeted, n);
            }
        }
        catch (SocketException e)
        {
            Break(channel, $"receiving failed: {e.Message}");
        }
        catch (ObjectDisposedException)
        {
            // It was given up meanwhile.
        }
    }

    /// <summary>The socket takes bytes again.</summary>
    internal void HasRoom()
    {
        lock (_sendLock)
        {
            try
            {
                _wantsRoom = _channel?.Flush() == false;
                PumpLocked();
            }
            catch (SocketException e)
            {
                BreakLocked($"sending failed: {e.Message}");
            }
        }
    }

    /// <summary>Gives a stream up that answers nothing: heartbeats are answered every second.</summary>
    internal void BreakIfSilentSince(long tick)
    {
        if (_channel is { } channel && _heardAt < tick)
        {
            Break(channel, "the segment stopped responding");
        }
    }

    private void Acknowledge(Greeted greeted, int n)
    {
        _ackBytes += n;
        int whole = _ackBytes / LogStream.AckLength * LogStream.AckLength;
        if (whole == 0)
        {
            return;
        }

        var ack = _acks.AsSpan(whole - LogStream.AckLength, LogStream.AckLength);
        ulong scl = BinaryPrimitives.ReadUInt64LittleEndian(ack);
        ulong applied = BinaryPrimitives.ReadUInt64LittleEndian(ack[8..]);
        ulong epoch = BinaryPrimitives.ReadUInt64LittleEndian(ack[16..]);
        ulong clock = BinaryPrimitives.ReadUInt64LittleEndian(ack[24..]);
        uint room = BinaryPrimitives.ReadUInt32LittleEndian(ack[32..]);
        (IsTight, IsLow) = ((room & LogStream.TightBit) != 0, (room & ~LogStream.LacksPagesBit) != 0);
        LacksPages = (room & LogStream.LacksPagesBit) != 0;
        var requests = ReplicaRequests.Of(BinaryPrimitives.ReadUInt32LittleEndian(ack[36..]));
        IsFollowed = (BinaryPrimitives.ReadUInt32LittleEndian(ack[36..]) & LogStream.FollowedBit) != 0;
        ulong generation = BinaryPrimitives.ReadUInt64LittleEndian(ack[40..]);
        _acks.AsSpan(whole, _ackBytes - whole).CopyTo(_acks);
        _ackBytes -= whole;
        _heardAt = Environment.TickCount64;
        if (epoch > writer.Volume.Epoch)
        {
            writer.Fence(epoch, segment.Name);
            return;
        }

        if (generation != greeted.Seat.Generation)
        {
            NoteRegreeting();
            Break(greeted.Channel, "it has another configuration now");
            return;
        }

        var before = _requests ?? requests;
        if (before.StandbySnapshots != requests.StandbySnapshots)
        {
            writer.StandbySnapshotAsked?.Invoke();
        }

        if (before.Checkpoints != requests.Checkpoints)
        {
            writer.CheckpointAsked?.Invoke();
        }

        _requests = requests;
        Applied = applied;
        _acknowledged = scl;
        if (_probedEnd != 0 && scl >= _probedEnd)
        {
            lock (_sendLock)
            {
                long took = Stopwatch.GetTimestamp() - _probedAt;
                _latency += (took - _latency) / LatencyWeight;
                _probedEnd = 0;
            }
        }

        writer.Acknowledge(this, greeted.Seat, new Lsn(scl), clock);
    }

    private void PumpLocked()
    {
        while (_channel is not null)
        {
            if (_sending is null)
            {
                _sending = writer.Take(log, ref _cursor);
                if (_sending is null)
                {
                    return;
                }

                _sent = 0;
            }

            if (!SendRestLocked())
            {
                return;
            }
        }
    }

    /// <summary>True when the shipment in hand is wholly sent.</summary>
    private bool SendRestLocked()
    {
        if (_wantsRoom)
        {
            return false;
        }

        var rest = (_compresses ? log.Compressor.MessageOf(_sending!) : _sending!.Message).Span[_sent..];
        try
        {
            while (rest.Length > 0)
            {
                int n = _channel!.TrySend(rest);
                _sent += n;
                BytesSent += n;
                rest = rest[n..];
                _wantsRoom = _channel.HasUnsent;
                if (_wantsRoom)
                {
                    writer.WakeAcks();
                }

                if (_wantsRoom && rest.Length > 0)
                {
                    return false;
                }
            }
        }
        catch (SocketException e)
        {
            BreakLocked($"sending failed: {e.Message}");
            return false;
        }

        if (_sending!.End != 0)
        {
            _sentEnd = _sending.End;
            if (_probedEnd == 0)
            {
                (_probedEnd, _probedAt) = (_sentEnd, Stopwatch.GetTimestamp());
            }
        }

        _sending.Release();
        _sending = null;
        return true;
    }

    private void Break(StreamChannel channel, string why)
    {
        lock (_sendLock)
        {
            if (_channel == channel)
            {
                BreakLocked(why);
            }
        }
    }

    private void BreakLocked(string why)
    {
        IsConnected = false;
        _greeted = null;
        _channel?.Dispose();
        _channel = null;
        _broken.TrySetResult(why);
        writer.WakeAcks();
    }

    private void Disconnect()
    {
        lock (_sendLock)
        {
            BreakLocked("closed");
            _sending?.Release();
            _sending = null;
            _wantsRoom = false;
        }
    }

    /// <summary>Makes the segment obey this writer. False: it obeys a newer one.</summary>
    private async Task<bool> PrepareAsync(CancellationToken cancellationToken)
    {
        using var timeout = cancellationToken.WithTimeout(CallTimeout);
        ulong asked = BootClock.NowUs;
        var (state, run) = await Greeting.GreetAsync(segment, writer, log, timeout.Token).ConfigureAwait(false);
        segment.Run = run;
        _delay = state.State == SegmentStates.Repairing || state.Unchecked ? RebuildDelay : _delay;
        if (state.Epoch > writer.Volume.Epoch)
        {
            writer.Fence(state.Epoch, segment.Name);
            return false;
        }

        var (seat, cursor) = writer.Resume(this, state, log);
        lock (_sendLock)
        {
            (_seat, _vote, _cursor) = (seat, state.Vote, cursor);
            KeepsWal = state.KeepsWal;
            _compresses = state.TakesCompressedFrames && writer.Streams[0].Count > 1;
        }

        // A copy whose disk is full answers no batch, and still says whom it obeys.
        Applied = state.Applied;
        writer.Acknowledge(this, seat, new Lsn(state.Scl), asked);
        return true;
    }

    private async Task LocateAsync(CancellationToken cancellationToken)
    {
        using var timeout = cancellationToken.WithTimeout(CallTimeout);
        var others = writer.Streams[segment.Group].Where(s => s.IsConnected);
        await Task.WhenAll(others.Select(other => Greeting.LocateAsync(segment, other.Segment, timeout.Token))).ConfigureAwait(false);
    }

    /// <summary>Gives the stream up; who holds the copy now is greeted next.</summary>
    internal void Leave(string why)
    {
        lock (_sendLock)
        {
            NoteRegreeting();
            BreakLocked(why);
        }
    }

    private void NoteRegreeting()
    {
        if (IsConnected)
        {
            Volatile.Write(ref _regreetsUntil, Environment.TickCount64 + RegreetingMs);
        }
    }

    /// <summary>An open stream.</summary>
    /// <param name="Channel">Its socket.</param>
    /// <param name="Seat">Where its acknowledgements count.</param>
    private sealed record Greeted(StreamChannel Channel, Seat Seat);

    /// <summary>Opens the stream and waits until it breaks; the result says why.</summary>
    private async Task<string> StreamAsync(CancellationToken cancellationToken)
    {
        var channel = await Task.Run(Connect, cancellationToken).ConfigureAwait(false);
        var broken = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_sendLock)
        {
            if (!writer.IsCurrent(_seat))
            {
                channel.Dispose();
                return "the configuration has changed";
            }

            _broken = broken;
            _ackBytes = 0;
            _sentEnd = _probedEnd = 0;
            _heardAt = Environment.TickCount64;
            _channel = channel;
            _greeted = new Greeted(channel, _seat);
            IsConnected = true;
            Volatile.Write(ref _regreetsUntil, 0);
        }

        logger.SegmentConnected(segment.Name, segment.Group);
        _delay = ShortestDelay;
        Pump();
        writer.StreamsChanged();
        return await broken.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Blocking: every acknowledgement that <see cref="AckThread"/> reads would wake the threads of the asynchronous engine too.</summary>
    private StreamChannel Connect() => segment.OpenStream(LogStream.Magic, writer.Volume.Epoch, (int)CallTimeout.TotalMilliseconds, _vote);
}
