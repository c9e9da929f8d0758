using Google.Protobuf;
using Grpc.Core;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Tenants;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>The gRPC face of the segments. Thin: finds the segment, calls it; <see cref="GuardInterceptor"/> turns exceptions into statuses.</summary>
internal sealed class SegmentGrpcService : SegmentService.SegmentServiceBase
{
    public override Task<GetPagesReply> GetPages(GetPagesRequest request, ServerCallContext context) =>
        context.Segment(request.Segment).GetPagesAsync(request, context.CancellationToken);

    public override Task<GetFreeSpaceReply> GetFreeSpace(GetFreeSpaceRequest request, ServerCallContext context) =>
        context.Segment(request.Segment).GetFreeSpaceAsync(request, context.CancellationToken);

    public override async Task GetBootstrap(GetBootstrapRequest request, IServerStreamWriter<BootstrapChunk> stream, ServerCallContext context)
    {
        foreach (var chunk in await context.Segment(request.Segment).BootstrapAsync(request, context.CancellationToken).ConfigureAwait(false))
        {
            await stream.WriteAsync(chunk, context.CancellationToken).ConfigureAwait(false);
        }
    }

    public override Task<SegmentState> OpenEpoch(OpenEpochRequest request, ServerCallContext context)
    {
        if (request.Segment?.Volume == context.Tenant().Root.Id && SuccessorFile.Read(context.Tenant().Folder) is { } later)
        {
            throw Refusal.Shape.ToException($"volume {later.Volume} has replaced this one, which lacks the commits since");
        }

        var segment = context.Segment(request.Segment);
        if (!request.KnowsTerms)
        {
            throw Refusal.OlderRelease.ToException(Releases.TooOld("the compute"));
        }

        return segment.OpenEpochAsync(request, context.CancellationToken);
    }

    public override Task<SupersedeReply> Supersede(SupersedeRequest request, ServerCallContext context)
    {
        _ = context.Volume(request.Volume);
        new SuccessorFile(request.Successor, DateTimeOffset.UtcNow).Write(context.Tenant().Folder);
        return Task.FromResult(new SupersedeReply());
    }

    public override Task<SegmentState> Truncate(TruncateRequest request, ServerCallContext context) =>
        Task.FromResult(context.Segment(request.Segment).Truncate(request));

    public override Task<SegmentState> CatchUp(CatchUpRequest request, ServerCallContext context) =>
        context.Segment(request.Segment).CatchUpAsync(request, context.CancellationToken);

    public override Task<EndEpochReply> EndEpoch(EndEpochRequest request, ServerCallContext context)
    {
        context.Segment(request.Segment).EndEpoch(request);
        return Task.FromResult(new EndEpochReply());
    }

    public override Task<ConfirmEpochReply> ConfirmEpoch(ConfirmEpochRequest request, ServerCallContext context) =>
        Task.FromResult(new ConfirmEpochReply { Vote = context.Segment(request.Segment).ConfirmEpoch(request.Epoch) });

    public override Task<SegmentState> HoldWal(HoldWalRequest request, ServerCallContext context) =>
        Task.FromResult(context.Segment(request.Segment).HoldWal(request));

    public override Task FetchLog(FetchLogRequest request, IServerStreamWriter<LogChunk> stream, ServerCallContext context) =>
        context.SendAsync(stream, context.Segment(request.Segment).FetchLogAsync(request, context.CancellationToken));

    public override Task ChecksumPages(
        ChecksumPagesRequest request, IServerStreamWriter<PageChecksums> stream, ServerCallContext context) =>
        context.SendAsync(stream, context.Segment(request.Segment).ChecksumPagesAsync(request, context.CancellationToken));

    public override Task<AttendReply> Attend(AttendRequest request, ServerCallContext context)
    {
        // A disk that was put back would wait for ever for WAL that a replica calls durable.
        request.DurableEnd = request.Run == 0 || request.Run == context.Tenant().Run ? request.DurableEnd : 0;
        var reply = context.Segment(request.Segment).Attend(request);
        reply.State.Run = context.Tenant().Run;
        return Task.FromResult(reply);
    }

    public override Task<GetSlotReply> GetSlot(GetSlotRequest request, ServerCallContext context) =>
        context.Segment(request.Segment).SlotAsync(request, context.CancellationToken);

    public override async Task<PutPeerNoteReply> PutPeerNote(PutPeerNoteRequest request, ServerCallContext context)
    {
        var segment = context.Segment(request.Segment);
        var state = segment.State();
        var reply = segment.Archive is not { } archive ? new PutPeerNoteReply { Problem = "its storage runs without one" }
            : request.Epoch < state.Epoch ? new PutPeerNoteReply()
            : await archive.PutPeerNoteAsync(request.Note.Memory, context.CancellationToken).ConfigureAwait(false);
        reply.LogStart = state.LogStart;
        return reply;
    }

    public override Task<SpillReply> PutSpill(PutSpillRequest request, ServerCallContext context)
    {
        try
        {
            context.Volume(request.Volume).Spills.Write(request.Owner, request.Epoch, request.Offset, request.Contents.Span);
        }
        catch (IOException e)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, $"{context.Tenant().Name}: {e.Message}"));
        }

        return Task.FromResult(new SpillReply());
    }

    public override Task<SpillReply> GetSpill(GetSpillRequest request, ServerCallContext context)
    {
        return Task.FromResult(new SpillReply { Contents = UnsafeByteOperations.UnsafeWrap(context.Volume(request.Volume).Spills.Read(request.Owner, request.Epoch, request.Offset, (int)request.Length)) });
    }

    public override Task<SpillReply> TrimSpill(TrimSpillRequest request, ServerCallContext context)
    {
        context.Volume(request.Volume).Spills.Trim(request.Owner, request.Epoch, request.Length);
        return Task.FromResult(new SpillReply());
    }

    public override Task<PutWorkingSetReply> PutWorkingSet(PutWorkingSetRequest request, ServerCallContext context)
    {
        var volume = context.Volume(request.Volume);
        var segment = volume.Segments[0];
        return segment.Room < DiskState.Tight && volume.WorkingSets.TryWrite(request.OfReplicas, request.List, () => segment.State().Epoch)
            ? Task.FromResult(new PutWorkingSetReply())
            : throw new RpcException(
                new Status(StatusCode.ResourceExhausted, $"{context.Tenant().Name} cannot store the working set list now"));
    }

    public override Task<StoredWorkingSet> GetWorkingSet(GetWorkingSetRequest request, ServerCallContext context)
    {
        return Task.FromResult(context.Volume(request.Volume).WorkingSets.Read(request.OfReplicas));
    }

    public override Task<SegmentState> GetState(SegmentId request, ServerCallContext context) =>
        Task.FromResult(StatesOf(context.Tenant(), [context.Segment(request)]).Single());

    public override Task<ProcessState> Configure(ConfigureRequest request, ServerCallContext context)
    {
        var volume = context.Volume(request.Volume);
        var configuration = request.Configuration ?? throw new ArgumentException("the request has no configuration");
        volume.Segments.ForEach(s => s.Configure(configuration));
        return Task.FromResult(StateOf(context.Tenant(), volume));
    }

    public override Task<SegmentState> CompareDisks(CompareDisksRequest request, ServerCallContext context) =>
        Task.FromResult(context.Segment(request.Segment).CompareDisks(request));

    public override Task<ProcessState> GetProcessState(ProcessStateRequest request, ServerCallContext context) =>
        Task.FromResult(StateOf(context.Tenant(), context.Tenant().Root));

    public override Task<BranchStatesReply> GetBranchStates(BranchStatesRequest request, ServerCallContext context)
    {
        _ = context.Segment(request.Segment);
        return Task.FromResult(context.Tenant().Branches.Members.Answer(request));
    }

    private static ProcessState StateOf(OpenTenant host, VolumeHost volume)
    {
        var state = new ProcessState { Name = host.Name, Zone = host.Zone, Index = (uint)host.Index };
        state.Segments.AddRange(StatesOf(host, volume.Segments));
        state.CanDividePages = true;
        state.IncompleteBranches = (uint)host.Branches.Members.Incomplete;
        return state;
    }

    private static IEnumerable<SegmentState> StatesOf(OpenTenant host, IEnumerable<Segment> segments)
    {
        bool isReplaced = SuccessorFile.Read(host.Folder) is not null;
        foreach (var state in segments.Select(segment => segment.State()))
        {
            (state.Run, state.Replaced) = (host.Run, isReplaced);
            yield return state;
        }
    }
}
