using Grpc.Core;
using Grpc.Core.Interceptors;
using Redoubt.Protocol;
using Redoubt.Storage.Branches.Hosting;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>The door of the gRPC service, behind <see cref="GrpcDoor"/>: partitions of drills, <see cref="CallRules"/>, the call's tenant and volume, and exceptions as <see cref="Refusal"/>s.</summary>
internal sealed class GuardInterceptor(NodeOptions options, ILogger<GuardInterceptor> logger) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        Guard(request, context, () => continuation(request, context));

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> stream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        Guard(request, context, async () =>
        {
            await continuation(request, stream, context).ConfigureAwait(false);
            return true;
        });

    private async Task<T> Guard<T>(object request, ServerCallContext context, Func<Task<T>> call)
    {
        var http = context.GetHttpContext();
        if (http.Features.Get<GrpcAdmission>() is { IsOfPool: true, Caller: not null } && CallRules.IsForPool(context.Method))
        {
            return await call().ConfigureAwait(false);
        }

        if (http.Features.Get<GrpcAdmission>() is not { Tenant: { } tenant, Caller: var caller }
            || (caller is null && tenant.Options.Tls is not null))
        {
            throw Refusal.Forbidden.ToException("the caller has shown no certificate");
        }

        if (tenant.Options.Segments is [var own, ..] && CallRules.IsOfOtherNamespace(http.Request.Host.Host, own.Host))
        {
            throw Refusal.Forbidden.ToException("the volume belongs to another namespace; restore a copy from its archive instead");
        }

        if (tenant.Drills.Partitioned)
        {
            throw Refusal.Stopping.ToException("partitioned (drill)");
        }

        string? volume = CallRules.VolumeOf(request);
        if (CallRules.Forbids(caller, context.Method, volume) is { } why)
        {
            throw Refusal.Forbidden.ToException(why);
        }

        var host = tenant.TryEnter() ?? throw Refusal.Stopping.ToException(tenant.Refusal);
        if (!CallRules.IsPoll(context.Method))
        {
            host.Budget.Wake();
        }

        try
        {
            using var lease = await host.UseAsync(volume ?? host.Root.Id, CallRules.UseOf(caller, context.Method), context.CancellationToken).ConfigureAwait(false);
            if (lease.Volume != host.Root)
            {
                lease.OnEnd(http.Abort);
            }

            http.Features.Set(host);
            http.Features.Set(lease.Volume);
            return await call().ConfigureAwait(false);
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw Translate(e, context);
        }
        finally
        {
            tenant.Exit();
        }
    }

    private RpcException Translate(Exception e, ServerCallContext context)
    {
        if (context.CancellationToken.IsCancellationRequested && e is OperationCanceledException or IOException or InvalidOperationException and not ObjectDisposedException)
        {
            return Refusal.Cancelled.ToException("the caller disconnected");
        }

        switch (e)
        {
            case EpochRefusedException:
                return Refusal.Epoch.ToException(e.Message);
            case SegmentNotReadyException notReady:
                return Of(notReady.Reason).ToException(e.Message);
            case GenerationRefusedException:
                return Refusal.Generation.ToException(e.Message);
            case HorizonException:
                return Refusal.Horizon.ToException(e.Message);
            case SnapshotException snapshot:
                return snapshot.Refusal.ToException(e.Message).WithEarliest(snapshot.Earliest);
            case ShapeMismatchException:
                return Refusal.Shape.ToException(e.Message);
            case UnknownSegmentException:
                return Refusal.Segment.ToException(e.Message);
            case BranchGoneException:
                return Refusal.BranchGone.ToException(e.Message);
            case ChainException:
                return Refusal.Contradiction.ToException(e.Message);
            case StoreCorruptException:
                return Refusal.Corrupt.ToException(e.Message);
            case LogFrameException or ArgumentException:
                return Refusal.Malformed.ToException(e.Message);
            case ObjectDisposedException:
                return Refusal.Stopping.ToException($"{options.Name} is stopping");
            default:
                logger.CallFailed(context.Method, e);
                return Refusal.Internal.ToException($"{options.Name}: {e.GetType().Name}: {e.Message}");
        }
    }

    private static Refusal Of(NotReadyReason reason) => reason switch
    {
        NotReadyReason.Joining => Refusal.Joining,
        NotReadyReason.NotApplied => Refusal.NotApplied,
        NotReadyReason.Incomplete => Refusal.Incomplete,
        NotReadyReason.NotHeld => Refusal.Partition,
        _ => Refusal.Unsettled,
    };
}
