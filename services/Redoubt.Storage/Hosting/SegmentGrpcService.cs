using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Hosting;

/// <summary>The gRPC face of the segments. Thin: finds the segment, calls it; <see cref="GuardInterceptor"/> turns exceptions into statuses.</summary>
internal sealed class SegmentGrpcService(SegmentHost host) : SegmentService.SegmentServiceBase
{
    public override Task<GetPagesReply> GetPages(GetPagesRequest request, ServerCallContext context) =>
        host.Find(request.Segment).GetPagesAsync(request, context.CancellationToken);

    public override Task<GetFreeSpaceReply> GetFreeSpace(GetFreeSpaceRequest request, ServerCallContext context) =>
        host.Find(request.Segment).GetFreeSpaceAsync(request, context.CancellationToken);

    public override async Task GetBootstrap(GetBootstrapRequest request, IServerStreamWriter<BootstrapChunk> stream, ServerCallContext context)
    {
        foreach (var chunk in await host.Find(request.Segment).BootstrapAsync(request, context.CancellationToken).ConfigureAwait(false))
        {
            await stream.WriteAsync(chunk, context.CancellationToken).ConfigureAwait(false);
        }
    }

    public override Task<SegmentState> OpenEpoch(OpenEpochRequest request, ServerCallContext context) =>
        host.Find(request.Segment).OpenEpochAsync(request, context.CancellationToken);

    public override Task<SegmentState> Truncate(TruncateRequest request, ServerCallContext context) =>
        Task.FromResult(host.Find(request.Segment).Truncate(request));

    public override Task<SegmentState> CatchUp(CatchUpRequest request, ServerCallContext context) =>
        host.Find(request.Segment).CatchUpAsync(request, context.CancellationToken);

    public override Task<EndEpochReply> EndEpoch(EndEpochRequest request, ServerCallContext context)
    {
        host.Find(request.Segment).EndEpoch(request);
        return Task.FromResult(new EndEpochReply());
    }

    public override async Task FetchLog(FetchLogRequest request, IServerStreamWriter<LogChunk> stream, ServerCallContext context)
    {
        await foreach (var chunk in host.Find(request.Segment).FetchLogAsync(request, context.CancellationToken).ConfigureAwait(false))
        {
            await stream.WriteAsync(chunk, context.CancellationToken).ConfigureAwait(false);
        }
    }

    public override async Task ChecksumPages(ChecksumPagesRequest request, IServerStreamWriter<PageChecksums> stream, ServerCallContext context)
    {
        await foreach (var chunk in host.Find(request.Segment).ChecksumPagesAsync(request, context.CancellationToken).ConfigureAwait(false))
        {
            await stream.WriteAsync(chunk, context.CancellationToken).ConfigureAwait(false);
        }
    }

    public override Task<AttendReply> Attend(AttendRequest request, ServerCallContext context) => Task.FromResult(host.Find(request.Segment).Attend(request));

    public override Task<SpillReply> PutSpill(PutSpillRequest request, ServerCallContext context)
    {
        host.RequireVolume(request.Volume);
        host.Root.Spills.Write(request.Owner, request.Epoch, request.Offset, request.Contents.Span);
        return Task.FromResult(new SpillReply());
    }

    public override Task<SpillReply> GetSpill(GetSpillRequest request, ServerCallContext context)
    {
        host.RequireVolume(request.Volume);
        return Task.FromResult(new SpillReply { Contents = UnsafeByteOperations.UnsafeWrap(host.Root.Spills.Read(request.Owner, request.Epoch, request.Offset, (int)request.Length)) });
    }

    public override Task<SpillReply> TrimSpill(TrimSpillRequest request, ServerCallContext context)
    {
        host.RequireVolume(request.Volume);
        host.Root.Spills.Trim(request.Owner, request.Epoch, request.Length);
        return Task.FromResult(new SpillReply());
    }

    public override Task<PutWorkingSetReply> PutWorkingSet(PutWorkingSetRequest request, ServerCallContext context)
    {
        var segment = host.Find(new SegmentId { Volume = request.Volume });
        return segment.Room < DiskState.Tight && host.Root.WorkingSets.TryWrite(request.OfReplicas, request.List, () => segment.State().Epoch)
            ? Task.FromResult(new PutWorkingSetReply())
            : throw new RpcException(new Status(StatusCode.ResourceExhausted, $"{host.Name} cannot store the working set list now"));
    }

    public override Task<StoredWorkingSet> GetWorkingSet(GetWorkingSetRequest request, ServerCallContext context)
    {
        host.RequireVolume(request.Volume);
        return Task.FromResult(host.Root.WorkingSets.Read(request.OfReplicas));
    }

    public override Task<SegmentState> GetState(SegmentId request, ServerCallContext context) => Task.FromResult(host.Find(request).State());

    public override Task<ProcessState> Configure(ConfigureRequest request, ServerCallContext context)
    {
        host.RequireVolume(request.Volume);
        var configuration = request.Configuration ?? throw new ArgumentException("the request has no configuration");
        host.Segments.ForEach(s => s.Configure(configuration));
        return GetProcessState(new ProcessStateRequest(), context);
    }

    public override Task<SegmentState> TellMembers(TellMembersRequest request, ServerCallContext context) =>
        throw Refusal.Generation.ToException("only the operator or the supervisor makes a disk a member; upgrade the calling process");

    public override async Task<ProcessState> TakePlace(TakePlaceRequest request, ServerCallContext context)
    {
        host.RequireVolume(request.Volume);
        foreach (var segment in host.Segments)
        {
            await segment.RequireMemberAsync(context.CancellationToken).ConfigureAwait(false);
        }

        return await GetProcessState(new ProcessStateRequest(), context).ConfigureAwait(false);
    }

    public override Task<ProcessState> GetProcessState(ProcessStateRequest request, ServerCallContext context)
    {
        var state = new ProcessState { Name = host.Name, Zone = host.Zone, Index = (uint)host.Index };
        state.Segments.AddRange(host.Segments.Select(s => s.State()));
        return Task.FromResult(state);
    }
}
