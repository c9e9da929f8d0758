using Redoubt.Compute.Configuration;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Sleep;

/// <summary>Takes the place of the lease while a primary sleeps: asks the first group's copies whether there is a newer epoch.</summary>
/// <param name="options">The volume's shape and the lease's length.</param>
/// <param name="segments">All of the volume.</param>
/// <param name="epoch">The highest that this writer has asked for.</param>
internal sealed class SuccessorWatch(ComputeOptions options, IReadOnlyList<ISegment> segments, ulong epoch)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private bool _isInDoubt;

    /// <summary>Returns when, for the length of a lease, too few copies have answered to rule out a successor.</summary>
    /// <exception cref="FencedException">There is one.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        int needed = options.Shape.Copies - options.Shape.WriteQuorum + 1;
        ISegment[] copies = [.. segments.Where(s => s.Group == 0)];
        for (long confirmedAt = Environment.TickCount64, turn = 0; Environment.TickCount64 - confirmedAt < options.LeaseMs; turn++)
        {
            await Task.Delay(Period, cancellation).ConfigureAwait(false);

            // One copy a turn spares idle storage: a successor's quorum includes one of any `needed` in a row.
            if (await CountAsync([copies[turn % copies.Length]], cancellation).ConfigureAwait(false) == 1 && !_isInDoubt)
            {
                confirmedAt = Environment.TickCount64;
                continue;
            }

            _isInDoubt = await CountAsync(copies, cancellation).ConfigureAwait(false) < needed;
            confirmedAt = _isInDoubt ? confirmedAt : Environment.TickCount64;
        }
    }

    private async Task<int> CountAsync(ISegment[] copies, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(CallTimeout);
        return (await Task.WhenAll(copies.Select(copy => ConfirmsAsync(copy, timeout.Token))).ConfigureAwait(false)).Count(yes => yes);
    }

    private async Task<bool> ConfirmsAsync(ISegment segment, CancellationToken timeout)
    {
        SegmentState state;
        try
        {
            state = await segment.GetStateAsync(timeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SegmentUnavailableException or StaleEpochException or OperationCanceledException)
        {
            return false;
        }

        // Copies may be replaced during a long sleep.
        foreach (var each in segments)
        {
            each.Follow(state.Configuration);
        }

        return state.Epoch > epoch ? throw new FencedException(epoch, state.Epoch, segment.Name) : state.Vote is not null;
    }
}
