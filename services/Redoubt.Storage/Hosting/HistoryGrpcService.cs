using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Hosting;

/// <summary>Serves history queries over gRPC by forwarding to <see cref="History.VolumeHistory"/>.</summary>
internal sealed class HistoryGrpcService : HistoryService.HistoryServiceBase
{
    public override Task<HistoryReach> GetReach(ReachRequest request, ServerCallContext context) =>
        context.Volume(request.Root).History.ReachAsync(request.WithArchive, context.CancellationToken);

    public override Task<ListTransactionsReply> ListTransactions(ListTransactionsRequest request, ServerCallContext context) =>
        context.Volume(request.Root).History.ListAsync(request, context.CancellationToken);

    public override Task<FindTransactionReply> FindTransaction(FindTransactionRequest request, ServerCallContext context) =>
        context.Volume(request.Root).History.FindAsync(request, context.CancellationToken);

    public override Task<CatalogChangesReply> ListCatalogChanges(CatalogChangesRequest request, ServerCallContext context) =>
        context.Volume(request.Root).History.CatalogChangesAsync(request, context.CancellationToken);

    public override Task<FindTimeReply> FindTime(FindTimeRequest request, ServerCallContext context) =>
        context.Volume(request.Root).History.FindTimeAsync(request, context.CancellationToken);

    public override Task<ChangedBlocksReply> GetChangedBlocks(ChangedBlocksRequest request, ServerCallContext context) =>
        context.Volume(request.Root).History.ChangedBlocksAsync(request, context.CancellationToken);

    public override Task<ChangedBlocksReply> GetBranchBlocks(BranchBlocksRequest request, ServerCallContext context) =>
        context.Volume(request.Volume).History.BranchBlocksAsync(new Partitions(request.Partitions), context.CancellationToken);

    public override Task<ReadPastReply> ReadPast(ReadPastRequest request, ServerCallContext context) =>
        context.Volume(request.Root).History.ReadAsync(request, context.CancellationToken);
}
