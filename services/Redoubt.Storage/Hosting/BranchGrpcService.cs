using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;

namespace Redoubt.Storage.Hosting;

/// <summary>Serves branch.proto by forwarding to <see cref="RootBranches"/>.</summary>
internal sealed class BranchGrpcService : BranchService.BranchServiceBase
{
    public override Task<Branch> Create(CreateBranchRequest request, ServerCallContext context) =>
        BranchesOf(request.Root, context).Maker.CreateAsync(request, context.CancellationToken);

    public override Task<ListBranchesReply> List(ListBranchesRequest request, ServerCallContext context) =>
        BranchesOf(request.Root, context).Directory.ListAsync(request, context.CancellationToken);

    public override Task<Branch> Update(UpdateBranchRequest request, ServerCallContext context) =>
        BranchesOf(request.Root, context).Directory.UpdateAsync(request, context.CancellationToken);

    public override Task<Branch> Delete(DeleteBranchRequest request, ServerCallContext context) =>
        BranchesOf(request.Root, context).Directory.DeleteAsync(request, context.CancellationToken);

    public override Task<Branch> SetBackup(SetBackupRequest request, ServerCallContext context) =>
        BranchesOf(request.Root, context).Directory.SetBackupAsync(request, context.CancellationToken);

    public override Task<InspectBranchesReply> Inspect(InspectBranchesRequest request, ServerCallContext context) =>
        Task.FromResult(BranchesOf(request.Root, context).Inspect());

    private static RootBranches BranchesOf(string root, ServerCallContext context)
    {
        var branches = context.Tenant().Branches.Service;
        branches.RequireRoot(root);
        return branches;
    }
}
