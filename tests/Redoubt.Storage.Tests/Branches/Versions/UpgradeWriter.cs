using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Versions;

/// <summary>Writes import items and records to all groups of a volume of PostgreSQL 18, as its agent does.</summary>
internal sealed class UpgradeWriter(TestVolume volume) : IAsyncDisposable
{
    private readonly LogFrameWriter _frames = new();
    private readonly List<TestWriter> _writers = [];
    private readonly int[] _copies = [.. Enumerable.Range(0, volume.Shape.Copies)];

    public ImportItemWriter Items { get; } = new();

    public ulong End { get; private set; }

    public ulong AllGroups => (1UL << volume.Shape.Groups) - 1;

    /// <summary>Repeats a call until the copy is ready for it.</summary>
    public static async Task<T> RetryAsync<T>(Func<AsyncUnaryCall<T>> call)
    {
        T answer = default!;
        string refusal = "";
        await Wait.UntilAsync("an answer", TryAsync, describe: () => Task.FromResult(refusal));
        return answer;

        async Task<bool> TryAsync()
        {
            try
            {
                answer = await call();
                return true;
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable or StatusCode.NotFound or StatusCode.FailedPrecondition)
            {
                refusal = e.Message;
                return false;
            }
        }
    }

    /// <summary>A page at a snapshot; null: there is none.</summary>
    public static async Task<byte[]?> ReadAsync(TestVolume volume, Snapshot snapshot, PageKey key)
    {
        byte[] keys = new byte[PageKey.EncodedLength];
        key.Write(keys);
        var id = volume.Id(new GroupRouter(volume.Shape.Groups).GroupOf(key));
        var request = new GetPinnedPagesRequest { Segment = id, Pin = snapshot.Id, Keys = ByteString.CopyFrom(keys) };
        var reply = await RetryAsync(() => volume.Snapshots(0).GetPinnedPagesAsync(request));
        return reply.Found[0] == 1 ? reply.Pages.ToByteArray() : null;
    }

    /// <summary>Begins a new epoch behind all that was sent.</summary>
    public async Task OpenAsync()
    {
        volume.Version = PgVersion.Pg18;
        await DisposeAsync();
        for (int group = 0; group < volume.Shape.Groups; group++)
        {
            var state = await RetryAsync(() => volume.Client(0).GetStateAsync(volume.Id(group)));
            End = Math.Max(End, state.Vdl);
            var writer = new TestWriter(volume, state.Epoch + 1, group) { End = state.Scl, Vdl = End };
            _writers.Add(writer);
            await Task.WhenAll(
                _copies.Select(i => RetryAsync(() => volume.Client(i).OpenEpochAsync(volume.EpochRequest(writer.Epoch, group)))));
            foreach (int copy in _copies)
            {
                await writer.TruncateAsync(copy, End, state.Scl, [.. state.Truncations]);
                await writer.ConnectAsync(copy);
            }
        }
    }

    public Task ImportAsync(ReadOnlyMemory<byte> item, ulong groups = 1) => SendAsync(LogEntryKind.Import, End + 1, groups, item.ToArray());

    /// <summary>Sends the last item. Its counters are those after the record, which must follow.</summary>
    public Task ImportCountersAsync(byte[] record)
    {
        var start = WalAddress.NextRecordStart(WalAddress.SwitchEnd(new Lsn(End)));
        var control = ControlState.Blank(PgVersion.Pg18);
        control.MoveTo(WalAddress.RecordEnd(start, (uint)record.Length), start);
        return SendAsync(LogEntryKind.Import, start.Value, 1, Items.Control(control.Encode()).ToArray());
    }

    public Task AppendAsync(byte[] record, int group = 0) =>
        SendAsync(LogEntryKind.WalRecord, End + WalAddress.Align8((ulong)record.Length), 1UL << group, record);

    /// <summary>Tells the copies that all is durable.</summary>
    public async Task CommitAsync(ulong horizon = 0)
    {
        foreach (var (group, writer) in _writers.Index())
        {
            writer.Vdl = End;
            foreach (int copy in _copies)
            {
                await writer.HeartbeatAsync(copy, horizon);
                await Wait.ForAsync("the VDL to be heard", () => volume.StateAsync(copy, group), state => state.Vdl == End);
            }
        }
    }

    /// <summary>All that group 0 gives a new compute.</summary>
    public async Task<BootstrapChunk> BootstrapAsync()
    {
        var request = new GetBootstrapRequest { Segment = volume.Id(), Epoch = _writers[0].Epoch, ReadPoint = End };
        request.CompleteAt = _writers[0].End;
        using var call = volume.Client(0).GetBootstrap(request);
        return await call.ResponseStream.ReadAllAsync().SingleAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var writer in _writers)
        {
            await writer.DisposeAsync();
        }

        _writers.Clear();
    }

    private async Task SendAsync(LogEntryKind kind, ulong end, ulong groups, byte[] body)
    {
        foreach (var writer in _writers.Where((_, group) => (groups & (1UL << group)) != 0))
        {
            _frames.Begin(writer.Epoch, new Lsn(writer.End));
            _frames.Add(kind, new Lsn(End), new Lsn(end), groups, body);
            writer.End = end;
            await writer.SendAsync(_copies, _frames.Finish().ToArray());
            await writer.UntilAcked(_copies, end);
        }

        End = end;
    }
}
