using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Tests.Branches.Catalog;

/// <summary>Sees, and may change, every unary request to a copy and every reply. What it throws fails the call.</summary>
internal sealed class Tampering(Action<IMessage> see) : Interceptor
{
    /// <summary>Loses some requests on their way.</summary>
    public static Tampering Losing(Func<IMessage, bool> which) => new(message =>
    {
        if (which(message))
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "lost by the test"));
        }
    });

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        return new(CallAsync(), Task.FromResult(new Metadata()), () => Status.DefaultSuccess, () => [], () => { });

        async Task<TResponse> CallAsync()
        {
            see((IMessage)request);
            var reply = await continuation(request, context);
            see((IMessage)reply);
            return reply;
        }
    }
}
