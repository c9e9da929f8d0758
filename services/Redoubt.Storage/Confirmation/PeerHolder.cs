using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Confirmation;

/// <summary>Asks another copy for its digests. A failed call throws <see cref="HolderException"/>.</summary>
internal sealed class PeerHolder(Peer peer, SegmentId segment, TimeProvider time) : IHolder
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public string Name => peer.Name;

    public Task<PinDescription> DescribeAsync(DescribePinRequest request, CancellationToken cancellation) =>
        AskAsync(token => peer.Snapshots.DescribePinAsync(new(request) { Segment = segment }, cancellationToken: token), cancellation);

    public Task<PageDigests> DigestAsync(DigestPagesRequest request, CancellationToken cancellation) =>
        AskAsync(token => peer.Snapshots.DigestPagesAsync(new(request) { Segment = segment }, cancellationToken: token), cancellation);

    private async Task<T> AskAsync<T>(Func<CancellationToken, AsyncUnaryCall<T>> call, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(CallTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            return await call(either.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new HolderException(this, $"does not answer: {(e as RpcException)?.Reason() ?? e.Message}", differs: false);
        }
    }
}
