using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A writer over the real contract: opens an epoch, truncates, appends frames on log streams, remembers what was acknowledged.</summary>
internal sealed class TestWriter(TestVolume volume, ulong epoch, int group = 0) : IAsyncDisposable
{
    private readonly Dictionary<int, Stream> _streams = [];
    private readonly Dictionary<int, Task> _readers = [];
    private readonly Dictionary<int, int> _startsAtConnect = [];
    private readonly Dictionary<int, (ulong Epoch, ulong Scl)> _replies = [];
    private readonly Dictionary<int, ulong> _horizons = [];
    private readonly Dictionary<int, uint> _rooms = [];
    private readonly List<(int Index, ulong End, TaskCompletionSource Done)> _waiters = [];
    private readonly Lock _gate = new();
    private readonly LogFrameWriter _frames = new();

    public ulong Epoch => epoch;

    /// <summary>It greets as a compute of release 0.2.0 does.</summary>
    public bool IsOlder { get; init; }

    /// <summary>End of the last entry made.</summary>
    public ulong End { get; set; }

    public ulong Vdl { get; set; }

    /// <summary>Waits until copies have applied all by themselves, in one batch: a read that came meanwhile would end the batch where it is.</summary>
    public Task UntilApplied(int[] on) => Task.WhenAll(on.Select(i => volume.UntilAppliedAsync(i, End, group)));

    /// <summary>The latest reply of a segment.</summary>
    public (ulong Epoch, ulong Scl) Reply(int index)
    {
        lock (_gate)
        {
            return _replies.GetValueOrDefault(index);
        }
    }

    /// <summary>Whether the latest reply of a segment says that relations may not grow.</summary>
    public bool IsTight(int index)
    {
        lock (_gate)
        {
            return (_rooms.GetValueOrDefault(index) & LogStream.TightBit) != 0;
        }
    }

    public ulong Acked(int index) => Reply(index) is var (obeyed, scl) && obeyed == epoch ? scl : 0;

    /// <summary>Grants, truncates and opens streams on some segments.</summary>
    public async Task OpenAsync(IEnumerable<int> indexes, ulong above = 0, ulong groupEnd = 0, params Truncation[] history)
    {
        int[] all = [.. indexes];
        await Task.WhenAll(all.Select(async i => await volume.Client(i).OpenEpochAsync(volume.EpochRequest(epoch, group))));
        foreach (int i in all)
        {
            await TruncateAsync(i, above, groupEnd, history);
            await ConnectAsync(i);
        }

        End = groupEnd;
    }

    /// <summary>Grants and truncates, without a stream.</summary>
    public async Task GrantAsync(int index)
    {
        await volume.Client(index).OpenEpochAsync(volume.EpochRequest(epoch, group));
        await TruncateAsync(index, 0, 0);
    }

    public async Task<SegmentState> TruncateAsync(int index, ulong above, ulong groupEnd, params Truncation[] history)
    {
        var request = new TruncateRequest { Segment = volume.Id(group), Epoch = epoch, Above = above, GroupEnd = groupEnd };
        request.History.AddRange(history);
        return await volume.Client(index).TruncateAsync(request);
    }

    public async Task ConnectAsync(int index)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(volume.Server(index).GrpcEndpoint.Host, volume.Server(index).GrpcEndpoint.Port);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        if (volume.HasTls)
        {
            await socket.SendAsync(BitConverter.GetBytes(LogStream.Magic));
            var tls = new SslStream(stream);
            await TlsIdentity.Open(volume.Certificates.Compute, volume.Root).Current.AuthenticateAsClientAsync(tls);
            stream = tls;
        }

        ulong run = IsOlder ? 0 : volume.Server(index).Host.Run;
        await stream.WriteAsync(new StreamHello(LogStream.Magic, volume.Volume, group, epoch) { Run = run }.Encode());
        _streams[index] = stream;
        _startsAtConnect[index] = volume.Starts(index);
        _readers[index] = Task.Run(() => ReadAcksAsync(index, stream));
    }

    /// <summary>Completes when the segment ended the stream.</summary>
    public Task Ended(int index) => Wait.ForAsync($"storage-{index} to end the stream", _readers[index]);

    /// <summary>A frame of one entry that follows the last one made.</summary>
    public byte[] Frame(ReadOnlySpan<byte> body, ulong length = 8, LogEntryKind kind = LogEntryKind.WalRecord)
    {
        _frames.Begin(epoch, new Lsn(End));
        ulong start = Math.Max(End, kind == LogEntryKind.WalRecord && End < 0x1000000 ? 0x1000000 : End);
        _frames.Add(kind, new Lsn(start), new Lsn(start + length), 1UL << group, body);
        End = start + length;
        return _frames.Finish().ToArray();
    }

    /// <summary>Frames of one record in parts, one part each, that follows the last one made; <see cref="End"/> is the record's end after the last.</summary>
    public IEnumerable<byte[]> FramesOfParts(byte[] record, int partLength = LogFrame.MaxBodyLength)
    {
        ulong start = Math.Max(End, 0x1000000);
        for (int at = 0; at < record.Length; at += partLength)
        {
            var part = record.AsSpan(at, Math.Min(partLength, record.Length - at));
            bool isLast = at + part.Length == record.Length;
            ulong end = start + (isLast ? WalAddress.Align8((ulong)record.Length) : (ulong)(at + part.Length));
            _frames.Begin(epoch, new Lsn(End));
            _frames.Add(isLast ? LogEntryKind.RecordEnd : LogEntryKind.RecordPart, new Lsn(start), new Lsn(end), 1UL << group, part);
            End = end;
            yield return _frames.Finish().ToArray();
        }
    }

    public Task SendAsync(int index, byte[] frame) => SendBatchAsync(index, horizon: 0, frame);

    public async Task SendAsync(IEnumerable<int> indexes, byte[] frame)
    {
        foreach (int i in indexes)
        {
            await SendAsync(i, frame);
        }
    }

    public Task HeartbeatAsync(int index, ulong horizon = 0) => SendBatchAsync(index, horizon, []);

    /// <summary>Tells a copy that the log up to a position is durable, which reads there wait for; connects again when the copy was restarted.</summary>
    public async Task TellDurableAsync(int index, ulong vdl)
    {
        Vdl = Math.Max(Vdl, Math.Min(vdl, End));
        if (_readers[index].IsCompleted || _startsAtConnect[index] != volume.Starts(index))
        {
            _streams[index].Dispose();
            await ConnectAsync(index);
        }

        await HeartbeatAsync(index);
    }

    public Task UntilAcked(int index, ulong end)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waiters.Add((index, end, done));
            WakeWaiters();
        }

        return Wait.ForAsync($"storage-{index} to acknowledge {new Lsn(end)}", done.Task, progress: () => Reply(index));
    }

    public async Task UntilAcked(IEnumerable<int> indexes, ulong end)
    {
        foreach (int i in indexes)
        {
            await UntilAcked(i, end);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var stream in _streams.Values)
        {
            stream.Dispose();
        }

        await Task.WhenAll(_readers.Values);
    }

    private void WakeWaiters() => _waiters.RemoveAll(waiter => Acked(waiter.Index) >= waiter.End && waiter.Done.TrySetResult());

    private async Task SendBatchAsync(int index, ulong horizon, byte[] frame)
    {
        // A segment hears the newest of several batches that come together: each says everything.
        horizon = _horizons[index] = Math.Max(horizon, _horizons.GetValueOrDefault(index));
        var batch = new byte[LogStream.BatchHeaderLength + frame.Length];
        LogStream.WriteBatchHeader(batch, Vdl, Math.Min(Vdl, End), horizon, clock: 0, frame.Length);
        frame.CopyTo(batch, LogStream.BatchHeaderLength);
        await _streams[index].WriteAsync(batch);
    }

    private async Task ReadAcksAsync(int index, Stream stream)
    {
        var ack = new byte[LogStream.AckLength];
        try
        {
            while (true)
            {
                await stream.ReadExactlyAsync(ack);
                var reply = (Epoch: BinaryPrimitives.ReadUInt64LittleEndian(ack.AsSpan(16)), Scl: BinaryPrimitives.ReadUInt64LittleEndian(ack));
                lock (_gate)
                {
                    _replies[index] = reply;
                    _rooms[index] = BinaryPrimitives.ReadUInt32LittleEndian(ack.AsSpan(32));
                    WakeWaiters();
                }

                if (reply.Epoch > epoch)
                {
                    // Fenced: a writer goes away then.
                    stream.Dispose();
                    return;
                }
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The stream ended; the test looks at replies.
        }
    }
}
