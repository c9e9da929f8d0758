using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Volume;

/// <summary>A segment over gRPC.</summary>
public sealed class GrpcSegment(StorageProcess process, string volume, int group, VolumeShape shape, PgVersion version, string writer) : ISegment, ILogSource
{
    public string Name => process.Name;

    public string? HostName => Uri.CheckHostName(process.Host) == UriHostNameType.Dns ? process.Host : null;

    public int Copy => process.Copy;

    public int Group => group;

    /// <summary>The process that hosts it.</summary>
    public StorageProcess Process => process;

    public SegmentId Id { get; } = new() { Volume = volume, Group = (uint)group };

    /// <summary>The only run of the process that shall accept its raw streams; see <see cref="StreamHello.Run"/>.</summary>
    internal ulong Run { get; set; }

    /// <summary>The zone that the copy last named. A writer asks before each stream, so it notices a copy that has moved.</summary>
    internal string? Zone { get; set; }

    /// <summary>All segments of a volume, process by process.</summary>
    internal static GrpcSegment[] AllOf(
        IEnumerable<StorageProcess> processes, string volume, VolumeShape shape, PgVersion version, string writer) =>
        [.. processes.SelectMany(process => Enumerable.Range(0, shape.Groups)
            .Select(g => new GrpcSegment(process, volume, g, shape, version, writer)))];

    /// <summary>Connects a raw stream and says hello.</summary>
    /// <param name="magic">Which kind: see <see cref="StreamHello.Magic"/>.</param>
    /// <param name="epoch">The caller's.</param>
    /// <param name="timeoutMs">For finding the process, for connecting, and for each send.</param>
    /// <param name="vote">See <see cref="StreamHello.Vote"/>.</param>
    /// <exception cref="SocketException">The process does not answer.</exception>
    public StreamChannel OpenStream(uint magic, ulong epoch, int timeoutMs, Vote? vote = null)
    {
        using var dial = Dial(magic, epoch, timeoutMs, vote);
        return dial.Finish(timeoutMs);
    }

    /// <summary>Begins to connect a raw stream.</summary>
    /// <param name="magic">Which kind: see <see cref="StreamHello.Magic"/>.</param>
    /// <param name="epoch">The caller's.</param>
    /// <param name="timeoutMs">For finding the process, and for each send.</param>
    /// <param name="vote">See <see cref="StreamHello.Vote"/>.</param>
    /// <exception cref="SocketException">The process cannot be found or reached.</exception>
    public StreamDial Dial(uint magic, ulong epoch, int timeoutMs, Vote? vote = null) =>
        new(process.FindAddresses(timeoutMs), new StreamHello(magic, volume, group, epoch) { Vote = vote, Run = Run }, timeoutMs, process.Identity);

    public void Follow(VolumeConfiguration? configuration) => process.Follow(configuration);

    public async Task<SegmentState> ConfigureAsync(VolumeConfiguration configuration, CancellationToken cancellationToken)
    {
        try
        {
            var request = new ConfigureRequest { Volume = volume, Configuration = configuration };
            return (await process.Client.ConfigureAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false)).Segments[group];
        }
        catch (RpcException e)
        {
            throw Translate(e, 0, cancellationToken);
        }
    }

    public async Task<SegmentState> GetStateAsync(CancellationToken cancellationToken)
    {
        var call = process.Client.GetStateAsync(Id, cancellationToken: cancellationToken);
        var state = await Call(0, call, cancellationToken).ConfigureAwait(false);
        Zone = state.Zone;
        return state;
    }

    /// <summary>The vote under which the copy still obeys an epoch; null: it does not, or it counts in no quorum.</summary>
    /// <exception cref="SegmentUnavailableException">It does not answer.</exception>
    internal async Task<Vote?> ConfirmEpochAsync(ulong epoch, CancellationToken cancellationToken)
    {
        try
        {
            var request = new ConfirmEpochRequest { Segment = Id, Epoch = epoch };
            return (await process.Client.ConfirmEpochAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false)).Vote;
        }
        catch (RpcException e)
        {
            throw Translate(e, epoch, cancellationToken);
        }
    }

    public Task<SegmentState> OpenEpochAsync(ulong epoch, ulong generation, CancellationToken cancellationToken) => Call(
        epoch,
        process.Client.OpenEpochAsync(
            new OpenEpochRequest
            {
                Segment = Id,
                Epoch = epoch,
                Generation = generation,
                Writer = writer,
                KnowsTerms = true,
                PgVersion = (uint)version,
                Copies = (uint)shape.Copies,
                WriteQuorum = (uint)shape.WriteQuorum,
                ReadQuorum = (uint)shape.ReadQuorum,
                Groups = (uint)shape.Groups,
            },
            cancellationToken: cancellationToken),
        cancellationToken);

    public async Task<SegmentState> TruncateAsync(Truncation truncation, IReadOnlyList<Truncation> history, ulong generation, CancellationToken cancellationToken)
    {
        var request = new TruncateRequest { Segment = Id, Epoch = truncation.Epoch, Above = truncation.Above, GroupEnd = truncation.GroupEnd, Generation = generation };
        request.History.AddRange(history);
        try
        {
            return await Call(truncation.Epoch, process.Client.TruncateAsync(request, cancellationToken: cancellationToken), cancellationToken).ConfigureAwait(false);
        }
        catch (SegmentUnavailableException e) when (e.InnerException is RpcException refused && refused.Refusal() == Refusal.Contradiction)
        {
            throw new TruncationRefusedException($"{Name} group {group}", refused.Status.Detail);
        }
    }

    /// <summary>Has the copy keep the WAL from an LSN on while the epoch lasts; 0 releases it.</summary>
    internal Task<SegmentState> HoldWalAsync(ulong epoch, ulong from, CancellationToken cancellationToken)
    {
        var request = new HoldWalRequest { Segment = Id, Epoch = epoch, From = from };
        return Call(epoch, process.Client.HoldWalAsync(request, cancellationToken: cancellationToken), cancellationToken);
    }

    public Task<SegmentState> CatchUpAsync(ulong epoch, ulong target, CancellationToken cancellationToken)
    {
        var request = new CatchUpRequest { Segment = Id, Epoch = epoch, Target = target };
        return Call(epoch, process.Client.CatchUpAsync(request, cancellationToken: cancellationToken), cancellationToken);
    }

    public async IAsyncEnumerable<LogPosition> FetchPositionsAsync(
        ulong epoch, ulong from, ulong to, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new FetchLogRequest { Segment = Id, Epoch = epoch, From = from, To = to, Positions = true };
        using var call = process.Client.FetchLog(request, cancellationToken: cancellationToken);
        var positions = new List<LogPosition>();
        while (await MoveNextAsync(call.ResponseStream, epoch, cancellationToken).ConfigureAwait(false))
        {
            positions.Clear();
            Read(
                call.ResponseStream.Current.Frame.Span,
                (in LogEntry entry) => positions.Add(new LogPosition(entry.Start.Value, entry.End.Value, entry.PrevEnd.Value, entry.GroupMask, entry.Kind)));
            foreach (var position in positions)
            {
                yield return position;
            }
        }
    }

    private async Task<bool> MoveNextAsync(IAsyncStreamReader<LogChunk> chunks, ulong epoch, CancellationToken cancellationToken)
    {
        try
        {
            return await chunks.MoveNext(cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException e)
        {
            throw Translate(e, epoch, cancellationToken);
        }
    }

    /// <summary>Fetches the entries of its log whose chain predecessor ends at or after <paramref name="from"/>.</summary>
    /// <param name="epoch">The caller's.</param>
    /// <param name="from">See above.</param>
    /// <param name="to">Entries whose predecessor ends there or later are left out; 0: none is.</param>
    /// <param name="each">Told of each, in order.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task FetchAsync(ulong epoch, ulong from, ulong to, LogEntryAction each, CancellationToken cancellationToken)
    {
        try
        {
            using var call = process.Client.FetchLog(new FetchLogRequest { Segment = Id, Epoch = epoch, From = from, To = to }, cancellationToken: cancellationToken);
            await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                Read(chunk.Frame.Span, each);
            }
        }
        catch (RpcException e)
        {
            throw Translate(e, epoch, cancellationToken);
        }
    }

    Task ILogSource.FetchAsync(ulong epoch, ulong from, ulong to, LogEntryAction each, CancellationToken cancellationToken) =>
        FetchAsync(epoch, from, to, each, cancellationToken);

    /// <summary>Takes the frames that a copy sent apart.</summary>
    /// <returns>The newest epoch among them.</returns>
    /// <exception cref="SegmentUnavailableException">They are damaged: another copy has to be asked.</exception>
    internal ulong Read(ReadOnlySpan<byte> bytes, LogEntryAction each)
    {
        try
        {
            return LogFrame.ReadAll(bytes, each);
        }
        catch (LogFrameException e)
        {
            throw new SegmentUnavailableException($"{Name} group {group}", "it sent corrupt WAL: " + e.Message, e);
        }
    }

    private async Task<SegmentState> Call(ulong epoch, AsyncUnaryCall<SegmentState> call, CancellationToken cancellationToken)
    {
        try
        {
            var state = await call.ConfigureAwait(false);
            state.Segment ??= Id;
            process.SaysBranchGone = false;
            return state;
        }
        catch (RpcException e)
        {
            if (e.Refusal() == Refusal.BranchGone)
            {
                process.SaysBranchGone = true;
            }

            throw Translate(e, epoch, cancellationToken);
        }
    }

    private Exception Translate(RpcException e, ulong epoch, CancellationToken cancellationToken) => e.StatusCode switch
    {
        StatusCode.FailedPrecondition when e.Refusal() == Refusal.Epoch => new StaleEpochException($"{Name} group {group}", epoch, e.Status.Detail),
        StatusCode.Cancelled or StatusCode.DeadlineExceeded when cancellationToken.IsCancellationRequested =>
            new OperationCanceledException($"{Name} group {group} did not answer in time", e, cancellationToken),
        _ => new SegmentUnavailableException($"{Name} group {group}", e.Reason(), e),
    };
}
