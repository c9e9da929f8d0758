using Grpc.Core;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>The gRPC face of <see cref="RootBranches"/>.</summary>
internal sealed class BranchGrpcService(RootBranches branches) : BranchService.BranchServiceBase
{
    public override Task<Branch> Create(CreateBranchRequest request, ServerCallContext context)
    {
        branches.RequireRoot(request.Root);
        return branches.Maker.CreateAsync(request, context.CancellationToken);
    }

    public override Task<ListBranchesReply> List(ListBranchesRequest request, ServerCallContext context)
    {
        branches.RequireRoot(request.Root);
        return branches.Directory.ListAsync(request, context.CancellationToken);
    }

    public override Task<Branch> Update(UpdateBranchRequest request, ServerCallContext context)
    {
        branches.RequireRoot(request.Root);
        return branches.Directory.UpdateAsync(request, context.CancellationToken);
    }

    public override Task<Branch> Delete(DeleteBranchRequest request, ServerCallContext context)
    {
        branches.RequireRoot(request.Root);
        return branches.Directory.DeleteAsync(request, context.CancellationToken);
    }

    public override Task<Branch> SetBackup(SetBackupRequest request, ServerCallContext context)
    {
        branches.RequireRoot(request.Root);
        return branches.Directory.SetBackupAsync(request, context.CancellationToken);
    }

    public override Task<InspectBranchesReply> Inspect(InspectBranchesRequest request, ServerCallContext context)
    {
        branches.RequireRoot(request.Root);
        return Task.FromResult(branches.Inspect());
    }
}
