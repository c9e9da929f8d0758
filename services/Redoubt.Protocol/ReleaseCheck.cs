using Grpc.Core;
using Grpc.Core.Interceptors;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol;

/// <summary>
/// A gRPC interceptor that turns the answers of a storage process older than <see cref="Releases.Oldest"/> into <see
/// cref="Refusal.OlderRelease"/>. No caller sees that process's state or its pins, so it counts in no quorum.
/// </summary>
/// <param name="process">The name of the process that is called.</param>
public sealed class ReleaseCheck(string process) : Interceptor
{
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        var call = continuation(request, context);
        return new(CheckAsync(call.ResponseAsync), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    /// <summary>The oldest release sends no version number, but it is the first that sends these fields.</summary>
    private static bool IsTooOld(object reply) => reply switch
    {
        SegmentState state => !state.HasCopy,
        ProcessState state => state.Segments.Any(IsTooOld),
        AttendReply attended => IsTooOld(attended.State),
        SyncPinsReply pins => !pins.ArchivedBranches,
        _ => false,
    };

    private async Task<TResponse> CheckAsync<TResponse>(Task<TResponse> answer)
        where TResponse : class
    {
        var reply = await answer.ConfigureAwait(false);
        if (IsTooOld(reply))
        {
            throw Refusal.OlderRelease.ToException(Releases.TooOld(process));
        }

        return reply;
    }
}
