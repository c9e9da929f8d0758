using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Status;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Setup;

/// <summary>
/// PostgreSQL refuses the updates of a published table that has lost its replica identity. This unpublishes such tables while no decoder
/// does: during a snapshot, a wait or a stop. It needs no destination, because the table's next membership tells of the gap.
/// </summary>
internal sealed class IdentityGuard(StreamOptions options, PrimaryServer primary, PrimarySetup setup, StreamStatus status, ILogger logger)
{
    private const int PollsPerCheck = 5;

    public async Task RunAsync(CancellationToken cancellation)
    {
        for (Lsn seen = default; !cancellation.IsCancellationRequested;)
        {
            try
            {
                await Task.Delay(PollsPerCheck * options.PollInterval, cancellation);

                // Without new WAL no table has changed, and a session would keep the cluster awake.
                if (status.UnwatchedEnd is { } end && end != seen)
                {
                    seen = await CheckAsync(cancellation) ? end : seen;
                }
            }
            catch (Exception e) when (e is StreamException or OperationCanceledException || Failures.IsOfConnection(e))
            {
                logger.IdentityCheckFailed(e.Message);
            }
        }
    }

    /// <returns>False if it has found a table, which may have been locked.</returns>
    private async Task<bool> CheckAsync(CancellationToken cancellation)
    {
        List<CatalogTable> tables;
        await using (var connection = await primary.OpenIfAwakeAsync(cancellation))
        {
            tables = await Catalog.TablesAsync(connection, options.Definition, cancellation);
        }

        if (tables.FindAll(table => table is { Membership: not 0, IsUnsafe: true }) is [_, ..] keyless)
        {
            await setup.UnpublishAsync(keyless, cancellation);
            return false;
        }

        return true;
    }
}
