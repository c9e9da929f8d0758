using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// Continues the log after PostgreSQL has ended cleanly, in storage and then here, with what it has written beside it last (<see cref="KeptStatistics"/>), and ends it with a checkpoint
/// again: this directory and storage still say the same. The <see cref="ExactSequences"/> come first.
/// </summary>
internal sealed class StatisticsAtStop(ComputeOptions options, VolumeWriter writer, DataDirectory directory, ILogger logger)
{
    /// <summary>Does it. When it fails, the directory is as PostgreSQL left it, and the next life sees whether the log has gone on.</summary>
    /// <param name="facts">Of the life that has ended.</param>
    /// <param name="patience">For a write quorum.</param>
    /// <returns>Whether the directory and storage end with that checkpoint.</returns>
    public async Task<bool> KeepAsync(LogFacts facts, TimeSpan patience)
    {
        try
        {
            var control = ControlState.FromControlFile(options.PgVersion, directory.ReadControl());
            if (writer.Vdl != control.Lsn.Value)
            {
                return false;
            }

            var records = ExactSequences.Records(control, facts, options.PgData).Concat(KeptStatistics.Records(control, options.PgData));
            await AgentRecords.At(control, options, writer, logger)
                .AppendAsync(directory, records, patience, CancellationToken.None).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException or FencedException or WalFormatException)
        {
            logger.Warn($"statistics could not be saved to storage: {e.Message}");
            return false;
        }
    }
}
