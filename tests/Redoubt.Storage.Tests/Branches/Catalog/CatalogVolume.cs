using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Peers;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Catalog;

/// <summary>Real storage servers with a writer of their root, each with a clock of its own, and a client of their catalog.</summary>
internal sealed class CatalogVolume : IAsyncDisposable
{
    private static readonly RelFileLocator Table = new(1663, 5, 16384);
    private readonly LogFrameWriter _frames = new();
    private readonly List<TestWriter> _writers = [];
    private readonly Dictionary<int, GrpcChannel> _channels = [];
    private uint _xid = 1000;

    public TestVolume Volume { get; private set; } = null!;

    public SkippedTime[] Clocks { get; private init; } = [];

    public string Root => Volume.Volume;

    /// <summary>The copies do not hear that records are durable, so they apply them later, in one batch.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Of the root's WAL.</summary>
    public ulong End { get; private set; } = 0x1000000;

    public int[] Up => [.. Enumerable.Range(0, Clocks.Length).Where(Volume.IsUp)];

    /// <summary>Every group has a page whose bytes are 1.</summary>
    public static async Task<CatalogVolume> StartAsync(int copies, int groups = 1, Func<StorageOptions, StorageOptions>? change = null)
    {
        var made = new CatalogVolume { Clocks = [.. Enumerable.Range(0, copies).Select(_ => new SkippedTime())] };
        made.Volume = await TestVolume.StartAsync(copies, groups, o => (change?.Invoke(o) ?? o) with { Time = made.Clocks[o.Index] });
        for (int group = 0; group < groups; group++)
        {
            made._writers.Add(new TestWriter(made.Volume, 1, group));
            await made._writers[group].OpenAsync(made.Up);
        }

        byte[] counters = new ImportItemWriter().Control(ControlState.Blank(PgVersion.Pg17).Encode()).ToArray();
        await made._writers[0].SendAsync(made.Up, made._writers[0].Frame(counters, length: 1, LogEntryKind.Import));
        for (int group = 0; group < groups; group++)
        {
            await made.WriteAsync(1, group);
        }

        return made;
    }

    public static async Task<RpcException> RefusedAsync(Refusal refusal, string words, Func<Task> call)
    {
        var error = await Assert.ThrowsAsync<RpcException>(call);
        Assert.Contains(words, error.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(refusal, error.Refusal());
        return error;
    }

    public static Task Until(Func<bool> condition, string what) => TestVolume.Until(() => Task.FromResult(condition()), what);

    public RootBranches Branches(int copy) => Volume.Server(copy).Host.Branches.Service;

    public BranchService.BranchServiceClient Client(int copy) => new(Channel(copy));

    /// <summary>A catalog on a copy's ledger whose calls to each copy go through an interceptor, if there is one.</summary>
    public RootBranches Through(int copy, Func<int, Interceptor?> interceptorOf) => Volume.Server(copy).Host.Segments[0].NewBranches(
    [
        .. Enumerable.Range(0, Clocks.Length).Select(i => new Peer(
            i, Channel(i).Target, _ => interceptorOf(i) is { } between ? Channel(i).Intercept(between) : Channel(i).CreateCallInvoker())),
    ]);

    public CreateBranchRequest Request(string name, Branch? parent = null) =>
        new() { Root = Root, Name = name, Volume = Guid.NewGuid().ToString("D"), ParentVolume = parent?.Volume ?? Root };

    public async Task<Branch> CreateAsync(CreateBranchRequest request, int copy = 0) => await Client(copy).CreateAsync(request);

    public Task<Branch> CreateAsync(string name, Action<CreateBranchRequest>? change = null, int copy = 0)
    {
        var request = Request(name);
        change?.Invoke(request);
        return CreateAsync(request, copy);
    }

    public async Task<Branch[]> ListAsync(int copy = 0, bool hidden = false) =>
        [.. (await Client(copy).ListAsync(new ListBranchesRequest { Root = Root, Hidden = hidden })).Branches];

    public async Task<string> NamesAsync(int copy = 0) => string.Join(' ', (await ListAsync(copy)).Select(b => b.Name));

    public async Task<Branch> DeleteAsync(string volume, int copy = 0) =>
        await Client(copy).DeleteAsync(new DeleteBranchRequest { Root = Root, Volume = volume });

    public async Task<Snapshot> SnapshotAsync(string name, string? volume = null, string neededBy = "") =>
        await Volume.Snapshots(Up[0]).CreateAsync(new CreateSnapshotRequest { Volume = volume ?? Root, Name = name, NeededBy = neededBy });

    public Task UntilGoneAsync(string volume) => Until(() => Up.All(i => Branches(i).Catalog.IsGone(volume)), "the branch is reaped");

    /// <summary>Overwrites the group's page.</summary>
    /// <returns>The record's end.</returns>
    public Task<ulong> WriteAsync(byte fill, int group = 0) =>
        AppendAsync(TestRecords.FullPage(KeyOf(group), TestRecords.Page(fill)), group);

    /// <returns>The record's end.</returns>
    public Task<ulong> CommitAsync(DateTimeOffset time)
    {
        byte[] record = TestRecords.Commit(_xid++);
        BinaryPrimitives.WriteInt64LittleEndian(record.AsSpan(^8), TransactionTime.Of(time));
        uint crc = Crc32C.Append(Crc32C.Append(Crc32C.Initial, record.AsSpan(24)), record.AsSpan(0, 20));
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(20), Crc32C.Finish(crc));
        return AppendAsync(record, 0);
    }

    /// <summary>Appends a record in parts to the only group.</summary>
    public async Task AppendLongAsync(byte[] record, int partLength)
    {
        foreach (byte[] frame in _writers[0].FramesOfParts(record, partLength))
        {
            await _writers[0].SendAsync(Up, frame);
        }

        await DurableAsync(0);
    }

    /// <summary>Tells all copies that the writer needs no version below the WAL's end.</summary>
    public async Task OfferHorizonAsync()
    {
        foreach (var writer in _writers)
        {
            await writer.UntilApplied(Up);
            await Task.WhenAll(Up.Select(i => writer.HeartbeatAsync(i, End)));
        }
    }

    /// <summary>Lets the horizon of all copies reach the WAL's end, once.</summary>
    public async Task MoveHorizonAsync()
    {
        foreach (var (writer, group) in _writers.Select((writer, group) => (writer, group)))
        {
            await writer.UntilApplied(Up);
            await Task.WhenAll(Up.Select(i => writer.HeartbeatAsync(i, End)));
            await Task.WhenAll(Up.Select(i => TestVolume.Until(
                async () =>
                {
                    Volume.Server(i).Host.Segments[group].Upkeep();
                    var attended = await Volume.Client(i).AttendAsync(new AttendRequest { Segment = Volume.Id(group) });
                    return attended.Horizon == End;
                },
                "the horizon moves")));
        }
    }

    /// <summary>Writes the only group's page until no copy keeps the WAL up to an LSN any more.</summary>
    public Task TrimAsync(ulong lsn) => TestVolume.Until(
        async () =>
        {
            for (int i = 0; i < 16; i++)
            {
                await WriteAsync(99);
            }

            foreach (int i in Up)
            {
                Volume.Server(i).Host.Segments[0].FlushNow();
                Volume.Server(i).Host.Segments[0].Upkeep();
            }

            return (await Task.WhenAll(Up.Select(i => Volume.StateAsync(i)))).All(state => state.LogStart > lsn);
        },
        "the WAL is removed");

    /// <summary>What a group's page is filled with at a pin of the root, or of a branch.</summary>
    public async Task<byte> ReadAsync(string pin, int group = 0, string? volume = null, int? copy = null)
    {
        byte[] key = new byte[PageKey.EncodedLength];
        KeyOf(group).Write(key);
        var id = new SegmentId { Volume = volume ?? Root, Group = (uint)group };
        var request = new GetPinnedPagesRequest { Segment = id, Pin = pin, Keys = ByteString.CopyFrom(key) };
        byte fill = 0;
        await TestVolume.Until(
            async () =>
            {
                try
                {
                    fill = (await Volume.Snapshots(copy ?? Up[0]).GetPinnedPagesAsync(request)).Pages[100];
                    return true;
                }
                catch (RpcException e)
                    when (e.Refusal() is Refusal.NoSnapshot or Refusal.NotApplied or Refusal.Incomplete or Refusal.Joining)
                {
                    // This copy is not of the pin's quorum.
                    return false;
                }
            },
            "the pin is read");
        return fill;
    }

    /// <summary>What a group's page is filled with in a branch.</summary>
    public async Task<byte> ReadAsync(Branch branch, int group = 0, int? copy = null) =>
        await ReadAsync((await SnapshotAsync($"s{_xid++}", branch.Volume)).Id, group, branch.Volume, copy);

    /// <summary>Starts a copy that is down; the writer does not reach it any more.</summary>
    public Task StartAsync(int copy)
    {
        _channels.Remove(copy, out var channel);
        channel?.Dispose();
        return Volume.StartAsync(copy);
    }

    /// <summary>Stops the only copy, and starts it again with its writer.</summary>
    public async Task RestartAsync(Action meanwhile)
    {
        await Volume.StopAsync(0);
        meanwhile();
        await StartAsync(0);
        await Volume.UntilSettledAsync();
        await Task.WhenAll(_writers.Select(writer => writer.ConnectAsync(0)));
    }

    /// <summary>Stops all copies, and opens the next epoch at the end of what their disks have afterwards.</summary>
    public async Task ReopenAsync(Action? meanwhile = null)
    {
        int[] all = Up;
        await Task.WhenAll(_writers.Select(writer => writer.DisposeAsync().AsTask()));
        await Task.WhenAll(all.Select(Volume.StopAsync));
        meanwhile?.Invoke();
        await Task.WhenAll(all.Select(StartAsync));
        await Volume.UntilSettledAsync();
        var states = await Wait.ForAsync(
            "all copies to vote",
            () => Task.WhenAll(all.SelectMany(copy => _writers.Select((_, group) => Volume.StateAsync(copy, group)))),
            found => found.All(state => state.Joined && state.Membership == found[0].Membership));
        End = states.Max(state => state.Scl);
        for (int group = 0; group < _writers.Count; group++)
        {
            _writers[group] = new TestWriter(Volume, states[group].Epoch + 1, group) { Vdl = End };
            await _writers[group].OpenAsync(all, End, states[group].Scl, [.. states[group].Truncations]);
            await Task.WhenAll(all.Select(copy => _writers[group].HeartbeatAsync(copy)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var writer in _writers)
        {
            await writer.DisposeAsync();
        }

        foreach (var channel in _channels.Values)
        {
            channel.Dispose();
        }

        await Volume.DisposeAsync();
    }

    private GrpcChannel Channel(int copy)
    {
        lock (_channels)
        {
            return _channels.TryGetValue(copy, out var channel) ? channel : _channels[copy] = Volume.Channel(copy, null);
        }
    }

    public PageKey KeyOf(int group) => Enumerable.Range(0, 100)
        .Select(stripe => new PageKey(Table, Fork.Main, (uint)stripe * GroupRouter.StripeBlocks))
        .First(key => new GroupRouter(_writers.Count).GroupOf(key) == group);

    public async Task<ulong> AppendAsync(byte[] record, int group)
    {
        var writer = _writers[group];
        _frames.Begin(writer.Epoch, new Lsn(writer.End));
        writer.End = End + WalAddress.Align8((ulong)record.Length);
        _frames.Add(LogEntryKind.WalRecord, new Lsn(End), new Lsn(writer.End), 1UL << group, record);
        await writer.SendAsync(Up, _frames.Finish().ToArray());
        return await DurableAsync(group);
    }

    private async Task<ulong> DurableAsync(int group)
    {
        await _writers[group].UntilAcked(Up, End = _writers[group].End);
        foreach (var writer in _writers.Where(_ => !IsSilent))
        {
            writer.Vdl = End;
            await Task.WhenAll(Up.Select(i => writer.HeartbeatAsync(i)));
        }

        return End;
    }
}
