using Grpc.Core;
using Grpc.Core.Interceptors;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Hosting;

/// <summary>The door of the gRPC service, behind <see cref="GrpcDoor"/>: partitions of drills, and exceptions as <see cref="Refusal"/>s.</summary>
internal sealed class GuardInterceptor(StorageOptions options, DrillState drills, SegmentHost host, ILogger<GuardInterceptor> logger) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        Guard(context, () => continuation(request, context));

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> stream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        Guard(context, async () =>
        {
            await continuation(request, stream, context).ConfigureAwait(false);
            return true;
        });

    private async Task<T> Guard<T>(ServerCallContext context, Func<Task<T>> call)
    {
        if (drills.Partitioned)
        {
            throw Refusal.Stopping.ToException("partitioned (drill)");
        }

        if (!IsPoll(context.Method))
        {
            host.Budget.Wake();
        }

        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw Translate(e, context);
        }
    }

    /// <summary>Peers, replicas and the issuer make these calls all the time. Work that one of them leaves ends idleness by itself.</summary>
    private static bool IsPoll(string method) => method.AsSpan(method.LastIndexOf('/') + 1) is "GetState" or "GetProcessState" or "Attend" or "SyncPins" or "List" or "Inspect";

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
                return snapshot.Refusal.ToException(e.Message);
            case ShapeMismatchException:
                return Refusal.Shape.ToException(e.Message);
            case UnknownSegmentException:
                return Refusal.Segment.ToException(e.Message);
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
        _ => Refusal.Unsettled,
    };
}
