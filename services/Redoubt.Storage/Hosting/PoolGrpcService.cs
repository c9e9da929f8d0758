using Grpc.Core;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pools;

namespace Redoubt.Storage.Hosting;

/// <summary>The calls of pool.proto. <see cref="GrpcDoor"/> admits only the pool's certificate to them.</summary>
internal sealed class PoolGrpcService(PoolNode node, IHostApplicationLifetime lifetime) : PoolService.PoolServiceBase
{
    public override Task<NodeStatus> GetNode(GetNodeRequest request, ServerCallContext context) =>
        Task.FromResult(node.Describe(request.Volume));

    public override Task<TenantStatus> PutTenant(TenantOrder request, ServerCallContext context) =>
        ChangeAsync(request.Id, slot => slot.PutAsync(request));

    public override Task<TenantStatus> StopTenant(StopTenantRequest request, ServerCallContext context) =>
        ChangeAsync(request.Id, slot => slot.StopAsync(request.Id, request.Run));

    public override Task<TenantStatus> DeleteTenant(TenantId request, ServerCallContext context) =>
        ChangeAsync(request, slot => slot.DeleteAsync(request));

    public override async Task<TenantStatus> AwaitTenant(TenantStatus request, ServerCallContext context)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        var slot = node.SlotOf(request.Id);
        while (!end.IsCancellationRequested)
        {
            var changed = slot.NextChange;
            var now = slot.Status;
            if ((now.Phase, now.Message, now.Revision) != (request.Phase, request.Message, request.Revision))
            {
                return now;
            }

            await changed.WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        throw Refusal.Stopping.ToException("the node is stopping");
    }

    private async Task<TenantStatus> ChangeAsync(TenantId? id, Func<TenantSlot, Task> change)
    {
        var slot = node.SlotOf(id);
        try
        {
            await change(slot).ConfigureAwait(false);
            return slot.Status;
        }
        catch (Exception e) when (e is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            throw (e is ConfigurationException ? Refusal.Malformed : Refusal.Internal).ToException(e.Message);
        }
    }
}
