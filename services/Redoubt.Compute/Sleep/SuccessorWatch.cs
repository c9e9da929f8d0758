using Redoubt.Compute.Configuration;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Sleep;

/// <summary>Replaces the lease while a primary sleeps. It asks the first group's copies whether there is a newer epoch.</summary>
/// <param name="epoch">The highest that this writer has asked for.</param>
internal sealed class SuccessorWatch(ComputeOptions options, IReadOnlyList<ISegment> segments, ulong epoch)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private bool _isInDoubt;

    /// <summary>Where group 0's WAL ended when PostgreSQL stopped. With 0, the copies' WAL is not checked.</summary>
    public ulong WalEnd { get; init; }

    /// <summary>
    /// Returns a reason to wake up in two cases: for the length of a lease too few copies have answered to rule out a successor, or all
    /// copies lack the WAL up to <see cref="WalEnd"/>.
    /// </summary>
    /// <exception cref="FencedException">There is a successor.</exception>
    public async Task<string> RunAsync(CancellationToken cancellation)
    {
        int needed = options.Shape.Copies - options.Shape.WriteQuorum + 1;
        ISegment[] copies = [.. segments.Where(s => s.Group == 0)];
        for (long confirmedAt = Environment.TickCount64, turn = 0; Environment.TickCount64 - confirmedAt < options.LeaseMs; turn++)
        {
            await Task.Delay(Period, cancellation).ConfigureAwait(false);

            // One copy a turn spares idle storage: a successor's quorum includes one of any `needed` in a row.
            var votes = await AskAsync([copies[turn % copies.Length]], cancellation).ConfigureAwait(false);
            if (votes is [var one] && one.Scl >= WalEnd && !_isInDoubt)
            {
                confirmedAt = Environment.TickCount64;
                continue;
            }

            votes = await AskAsync(copies, cancellation).ConfigureAwait(false);
            if (votes.Count == copies.Length && votes.TrueForAll(state => state.Scl < WalEnd))
            {
                return "storage disks that were put back";
            }

            _isInDoubt = votes.Count < needed;
            confirmedAt = _isInDoubt ? confirmedAt : Environment.TickCount64;
        }

        return "the loss of contact with storage";
    }

    /// <summary>Returns the states of the copies that answer and have a vote.</summary>
    private async Task<List<SegmentState>> AskAsync(ISegment[] copies, CancellationToken cancellation)
    {
        using var timeout = cancellation.WithTimeout(CallTimeout);
        var states = await Task.WhenAll(copies.Select(copy => VoteOfAsync(copy, timeout.Token))).ConfigureAwait(false);
        return [.. states.OfType<SegmentState>()];
    }

    private async Task<SegmentState?> VoteOfAsync(ISegment segment, CancellationToken timeout)
    {
        SegmentState state;
        try
        {
            state = await segment.GetStateAsync(timeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SegmentUnavailableException or StaleEpochException or OperationCanceledException)
        {
            return null;
        }

        // Copies may be replaced during a long sleep.
        foreach (var each in segments)
        {
            each.Follow(state.Configuration);
        }

        if (state.Epoch > epoch)
        {
            throw new FencedException(epoch, state.Epoch, segment.Name);
        }

        return state.Vote is null ? null : state;
    }
}
