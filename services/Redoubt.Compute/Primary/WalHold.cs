using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>The storage copies' combined answer to a request to keep WAL (a hold).</summary>
/// <param name="QuorumFrom">A write quorum of every group keeps its WAL from here on.</param>
/// <param name="AnyFrom">At least one copy of every group keeps its WAL from here on. No copy that answered has all earlier WAL.</param>
internal sealed record WalHold(Lsn QuorumFrom, Lsn AnyFrom, bool IsOfAll)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Asks every connected copy to keep the WAL from an LSN on. An invalid LSN releases the hold.</summary>
    /// <returns>Null unless a write quorum of every group has stored the request.</returns>
    public static async Task<WalHold?> AskAsync(VolumeWriter writer, int writeQuorum, Lsn from, CancellationToken stop)
    {
        using var timeout = stop.WithTimeout(CallTimeout);
        var answers = await Task.WhenAll(writer.Streams.Select(group => Task.WhenAll(group.Select(AskCopyAsync)))).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        var starts = Array.ConvertAll(answers, group => group.OfType<SegmentState>().Select(state => state.LogStart).Order().ToArray());
        if (Array.Exists(starts, group => group.Length < writeQuorum))
        {
            return null;
        }

        return new WalHold(
            new Lsn(starts.Max(group => group[writeQuorum - 1])),
            new Lsn(starts.Max(group => group[0])),
            IsOfAll: Array.TrueForAll(answers, group => Array.TrueForAll(group, state => state is not null)));

        async Task<SegmentState?> AskCopyAsync(SegmentStream copy)
        {
            try
            {
                ulong epoch = writer.Volume.Epoch;
                var state = copy.IsConnected
                    ? await copy.Segment.HoldWalAsync(epoch, from.Value, timeout.Token).ConfigureAwait(false)
                    : null;
                return state is { Joined: true } && state.Epoch == epoch ? state : null;
            }
            catch (Exception e) when (e is SegmentUnavailableException or StaleEpochException or OperationCanceledException)
            {
                return null;
            }
        }
    }
}
