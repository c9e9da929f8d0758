using Redoubt.Compute.Shipping;
using Redoubt.Control.Gateway;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Gateways;

/// <summary>Tells the gateways how far a replica must have replayed (docs/internals/replica-reads.md).</summary>
internal sealed class ReadFloor(VolumeWriter writer, LogPage page, KeptSession session)
{
    /// <summary>The gateway stops waiting for the answer after this time.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public async Task<FloorAnswer> AnswerAsync(FloorQuery query) =>
        new(query.Id, query.IsForVisible ? 0 : await FindAsync().ConfigureAwait(false))
        {
            Visible = page.VisibleUpTo(writer.Vdl),
            Time = PostgresClock.Now,
        };

    /// <summary>A durable LSN after every commit that any primary has acknowledged before the call; 0 if that cannot be proved.</summary>
    private async Task<ulong> FindAsync()
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            ulong committed = page.CommitEnd;
            if (committed > writer.Vdl)
            {
                await session.QueryAsync("SHOW redoubt.flush_commits", CancellationToken.None).WaitAsync(timeout.Token)
                    .ConfigureAwait(false);
            }

            // The lease is no proof: a successor does not wait for its end.
            ulong floor = writer.Vdl;
            await writer.ProveEpochAsync(timeout.Token).ConfigureAwait(false);
            return floor >= committed ? floor : 0;
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException || KeptSession.IsFailure(e))
        {
            return 0;
        }
    }
}
