using Google.Protobuf;
using Grpc.Core;
using Redoubt.Compute.Volume;
using Redoubt.Load.Files;
using Redoubt.Load.Samples;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Sampling;

/// <summary>Sends minutes to storage: a finished one to every copy, and the one under way to two. For one caller at a time.</summary>
internal sealed class LoadSender(IReadOnlyList<StorageProcess> processes, string volume, ILogger logger)
{
    private const int Attempts = 40;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2), RetryPause = TimeSpan.FromSeconds(15);

    /// <summary>When each copy last failed; 0 if it has answered since.</summary>
    private readonly long[] _failedAt = new long[processes.Count];

    private bool _hasWarned;

    /// <summary>Sends the minute so far, without waiting. The first and the last copy are in different zones.</summary>
    public void SendPart(Minute minute)
    {
        var request = RequestOf(minute);
        int last = processes.Count - 1;
        foreach (int copy in Enumerable.Range(0, processes.Count).OrderBy(i => (_failedAt[i], Math.Min(i, last - i))).Take(2))
        {
            _ = PutAsync(copy, request);
        }
    }

    /// <summary>Completes when each copy was tried once. Those that are away are tried for ten minutes.</summary>
    public Task SendAsync(Minute minute)
    {
        var request = RequestOf(minute);
        return Task.WhenAll(Enumerable.Range(0, processes.Count).Select(async copy =>
        {
            if (!await PutAsync(copy, request).ConfigureAwait(false))
            {
                _ = RetryAsync(copy, request);
            }
        }));
    }

    private PutLoadRequest RequestOf(Minute minute) =>
        new() { Volume = volume, Contents = UnsafeByteOperations.UnsafeWrap(LoadFile.OfMinute(minute)) };

    private async Task RetryAsync(int copy, PutLoadRequest request)
    {
        int attempt = 0;
        do
        {
            await Task.Delay(RetryPause).ConfigureAwait(false);
        }
        while (!await PutAsync(copy, request).ConfigureAwait(false) && ++attempt < Attempts);
    }

    /// <returns>False if the call has failed and is worth retrying. A refusal counts as done.</returns>
    private async Task<bool> PutAsync(int copy, PutLoadRequest request)
    {
        try
        {
            using var call = processes[copy].Load.PutLoadAsync(request, deadline: DateTime.UtcNow + CallTimeout);
            await call.ConfigureAwait(false);
            _failedAt[copy] = 0;
            return true;
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            _failedAt[copy] = Environment.TickCount64;
            if (e is RpcException { StatusCode: StatusCode.InvalidArgument } refusal && !Interlocked.Exchange(ref _hasWarned, true))
            {
                logger.SamplesRefused(refusal.Status.Detail);
            }

            return e is not RpcException { StatusCode: StatusCode.Unavailable or StatusCode.DeadlineExceeded };
        }
    }
}
