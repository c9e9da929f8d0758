using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Hosting;

/// <summary>The gRPC face of snapshots. Thin, as <see cref="SegmentGrpcService"/>.</summary>
internal sealed class SnapshotGrpcService : SnapshotService.SnapshotServiceBase
{
    public override Task<Snapshot> Create(CreateSnapshotRequest request, ServerCallContext context)
    {
        var snapshots = context.Volume(request.Volume).Snapshots;
        return request.Stream.Length > 0
            ? snapshots.PinForStreamAsync(request.Stream, context.CancellationToken)
            : snapshots.CreateAsync(request.Name, request.Of, request.NeededBy, context.CancellationToken);
    }

    public override async Task<ListSnapshotsReply> List(ListSnapshotsRequest request, ServerCallContext context)
    {
        var snapshots = context.Volume(request.Volume).Snapshots;
        return Reply(await snapshots.ListAsync(context.CancellationToken, request.Stream).ConfigureAwait(false));
    }

    public override async Task<ListSnapshotsReply> Delete(DeleteSnapshotRequest request, ServerCallContext context)
    {
        var snapshots = context.Volume(request.Volume).Snapshots;
        string name = request.Stream.Length > 0 ? SnapshotPin.StreamPrefix + request.Stream : request.Name;
        return Reply(await snapshots.DeleteAsync(name, context.CancellationToken, request.Stream).ConfigureAwait(false));
    }

    public override Task<LocateLsnReply> LocateLsn(LocateLsnRequest request, ServerCallContext context) =>
        Task.FromResult(context.Segment(request.Segment).LocateLsn(request));

    public override Task<Pin> PutPin(PutPinRequest request, ServerCallContext context) => Task.FromResult(context.Segment(request.Segment).PutPin(request));

    public override Task<SyncPinsReply> SyncPins(SyncPinsRequest request, ServerCallContext context) =>
        Task.FromResult(context.Segment(request.Segment).SyncPins(request));

    public override Task<PinDescription> DescribePin(DescribePinRequest request, ServerCallContext context) =>
        context.Segment(request.Segment).Holder.DescribeAsync(request, context.CancellationToken);

    public override Task<PageDigests> DigestPages(DigestPagesRequest request, ServerCallContext context) =>
        context.Segment(request.Segment).Holder.DigestAsync(request, context.CancellationToken);

    public override Task GetBase(GetBaseRequest request, IServerStreamWriter<BaseChunk> stream, ServerCallContext context) =>
        context.SendAsync(stream, context.Segment(request.Segment).BaseAsync(request, context.CancellationToken));

    public override Task<GetPagesReply> GetPinnedPages(GetPinnedPagesRequest request, ServerCallContext context) =>
        context.Segment(request.Segment).PinnedPagesAsync(request, context.CancellationToken);

    public override Task FetchPinnedPages(
        FetchPinnedPagesRequest request, IServerStreamWriter<PinnedPagesChunk> stream, ServerCallContext context) =>
        context.SendAsync(stream, context.Segment(request.Segment).AllPinnedPagesAsync(request, context.CancellationToken));

    private static ListSnapshotsReply Reply(IEnumerable<Snapshot> snapshots)
    {
        var reply = new ListSnapshotsReply();
        reply.Snapshots.AddRange(snapshots);
        return reply;
    }
}
