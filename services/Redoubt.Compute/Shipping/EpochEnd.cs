using Grpc.Core;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// Tells storage where a stopped writer's WAL ends, so that many short runs leave no truncations and no old page versions behind
/// (docs/decisions/0140).
/// </summary>
internal static class EpochEnd
{
    /// <summary>The wait is short because it delays a switchover. It is enough if one copy of each group gets the message.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns when half of each group's copies have answered, or soon. It never fails.</summary>
    /// <param name="epoch">The writer's. Its streams must be closed.</param>
    /// <param name="end">The highest end of any entry that it made or recovered.</param>
    public static async Task AnnounceAsync(IEnumerable<GrpcSegment> segments, ulong epoch, ulong end, ulong vdl, int horizonAgeMs)
    {
        var groups = segments.GroupBy(s => s.Group).Select(group => HalfOfAsync([.. group.Select(NotifyAsync)]));
        await Task.WhenAll(groups).WaitAsync(LongestWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task NotifyAsync(GrpcSegment segment)
        {
            var request = new EndEpochRequest { Segment = segment.Id, Epoch = epoch, End = end, Vdl = vdl };
            request.HorizonAgeMs = (uint)horizonAgeMs;
            try
            {
                await segment.Process.Client.EndEpochAsync(request, deadline: DateTime.UtcNow + CallTimeout).ConfigureAwait(false);
            }
            catch (Exception e) when (e is RpcException or ObjectDisposedException)
            {
                // The copy is unreachable.
            }
        }
    }

    private static async Task HalfOfAsync(List<Task> calls)
    {
        for (int left = calls.Count / 2; calls.Count > left;)
        {
            calls.Remove(await Task.WhenAny(calls).ConfigureAwait(false));
        }
    }
}
