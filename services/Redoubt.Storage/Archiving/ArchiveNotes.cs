using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Processes;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Archiving;

/// <summary>Runs <see cref="LineageWriter"/> and <see cref="HeartbeatWriter"/> beside the archiver of group 0's log.</summary>
internal sealed class ArchiveNotes(
    SegmentContext context, SegmentLedger ledger, PeerSet peers, VolumeArchive archive, ArchiveIdentity identity, LogArchiver log,
    StoredTerm term)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WhileIdle = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private readonly LineageWriter _lineage = new(context, ledger, peers, archive, identity);
    private readonly HeartbeatWriter _heartbeat = new(context, ledger, peers, archive, term) { MayWrite = log.HasClaimAsync };
    private readonly Repeated _repeated = new();

    public bool HasLineage => _lineage.IsStored;

    private bool IsWriter => log.State is { IsWriter: true, Problem: null };

    public async Task RunAsync(Task archiving, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            await TryAsync(_lineage.TurnAsync(IsWriter, cancellation)).ConfigureAwait(false);
            if (IsWriter)
            {
                await TryAsync(_heartbeat.TurnAsync(log.State.Time, cancellation)).ConfigureAwait(false);
            }

            var dueIn = IsWriter ? _heartbeat.DueIn : WhileIdle;
            var whileIdle = dueIn < WhileIdle ? dueIn : WhileIdle;
            await context.Budget.PauseAsync(Interval, whileIdle, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await archiving.ConfigureAwait(false);
        if (IsWriter)
        {
            using var timeout = new CancellationTokenSource(StopTimeout, context.Time);
            await TryAsync(_heartbeat.FinishAsync(timeout.Token)).ConfigureAwait(false);
        }
    }

    private async Task TryAsync(Task turn)
    {
        try
        {
            await turn.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The process stops.
        }
        catch (Exception e)
        {
            if (_repeated.IsDue(e.Message, out _))
            {
                string why = e is ObjectStoreException or ArchiveException or ConfigurationException ? e.Message : e.ToString();
                context.Logger.ArchiveFailing(context.Group, $"the lineage or the heartbeat cannot be written: {why}");
            }
        }
    }
}
