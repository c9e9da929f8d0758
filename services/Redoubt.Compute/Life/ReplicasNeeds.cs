using System.Net.Sockets;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.Recovery;

namespace Redoubt.Compute.Life;

/// <summary>Asks storage, while a replica follows the log there, which rows the queries of replicas need, and has the primary's PostgreSQL keep them.</summary>
/// <param name="writer">Knows the copies.</param>
/// <param name="feedback">To PostgreSQL.</param>
/// <param name="logger">Told when PostgreSQL refuses.</param>
internal sealed class ReplicasNeeds(VolumeWriter writer, StandbyFeedback feedback, ILogger logger)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Runs until cancelled; then nothing is kept any more.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var end = feedback;
        ulong xmin = 0;
        string told = "";
        try
        {
            while (true)
            {
                await Task.Delay(AskEvery, stop).ConfigureAwait(false);
                try
                {
                    xmin = await AskAsync(stop).ConfigureAwait(false) ?? xmin;
                    await feedback.TellAsync(xmin, stop).ConfigureAwait(false);
                    told = "";
                }
                catch (Exception e) when (e is PostgresException or IOException or SocketException)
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

        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stop);
        patience.CancelAfter(CallTimeout);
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
