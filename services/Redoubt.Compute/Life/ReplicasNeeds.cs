using System.Net.Sockets;
using Npgsql;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Processes;
using Redoubt.Protocol.Recovery;

namespace Redoubt.Compute.Life;

/// <summary>Asks storage, while a replica follows the log there, which rows the queries of replicas need, and has the primary's PostgreSQL keep them.</summary>
/// <param name="writer">Knows the copies.</param>
/// <param name="atStart">What storage said when the volume was opened; 0: they need nothing.</param>
/// <param name="feedback">To PostgreSQL.</param>
/// <param name="login">The way in.</param>
/// <param name="logger">Told when PostgreSQL refuses.</param>
internal sealed class ReplicasNeeds(VolumeWriter writer, ulong atStart, StandbyFeedback feedback, AgentLogin login, ILogger logger) : IDisposable
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan EstablishTimeout = TimeSpan.FromSeconds(5);

    /// <summary>True when <see cref="EstablishAsync"/> must come before any client, whose first VACUUM would cancel the replicas' queries.</summary>
    public bool ComeFirst => atStart != 0;

    /// <summary>Tells PostgreSQL what was known at the start, and waits until it is in force. A failure is logged and keeps nobody out.</summary>
    public async Task EstablishAsync(CancellationToken stop)
    {
        if (!ComeFirst)
        {
            return;
        }

        using var timeout = stop.WithTimeout(EstablishTimeout);
        try
        {
            await feedback.TellAsync(atStart, timeout.Token).ConfigureAwait(false);
            await using var connection = await login.OpenAsync(timeout.Token).ConfigureAwait(false);
            await using var inForce = new NpgsqlCommand("SELECT 1 FROM pg_catalog.pg_stat_replication WHERE backend_xmin IS NOT NULL", connection);
            while (await inForce.ExecuteScalarAsync(timeout.Token).ConfigureAwait(false) is null)
            {
                await Task.Delay(1, timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (AgentLogin.IsFailure(e) || (e is OperationCanceledException && !stop.IsCancellationRequested))
        {
            logger.NoFeedback(e is OperationCanceledException ? "PostgreSQL has not accepted the replicas' xmin in time" : e.Message);
        }
    }

    /// <summary>Nothing is kept any more.</summary>
    public void Dispose() => feedback.Dispose();

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        ulong xmin = atStart;
        string told = "";
        try
        {
            while (true)
            {
                await Cadence.WaitAsync(AskEvery, stop).ConfigureAwait(false);
                try
                {
                    xmin = await AskAsync(stop).ConfigureAwait(false) ?? xmin;
                    await feedback.TellAsync(xmin, stop).ConfigureAwait(false);
                    told = "";
                }
                catch (Exception e) when (e is Postgres.PostgresException or IOException or SocketException)
                {
                    if (told != e.Message)
                    {
                        logger.NoFeedback(told = e.Message);
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // PostgreSQL ends.
        }
    }

    /// <summary>The oldest transaction that matters to them; null: nobody can tell now. All copies know it from the replicas themselves.</summary>
    private async Task<ulong?> AskAsync(CancellationToken stop)
    {
        var streams = writer.Streams[0].Where(s => s.IsConnected).ToList();
        var asked = writer.Streams.SelectMany(g => g).Any(s => s.IsFollowed) || feedback.IsOpen ? streams.Find(s => s.IsFollowed) ?? streams.FirstOrDefault() : null;
        if (asked is null)
        {
            return feedback.IsOpen ? null : 0;
        }

        using var patience = stop.WithTimeout(CallTimeout);
        try
        {
            return (await asked.Segment.GetStateAsync(patience.Token).ConfigureAwait(false)).ReplicasXmin;
        }
        catch (Exception e) when (e is SegmentUnavailableException or StaleEpochException || (e is OperationCanceledException && !stop.IsCancellationRequested))
        {
            return null;
        }
    }
}
