using Redoubt.Compute.Configuration;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>Finds where a replica begins, and stays, that shows the past.</summary>
/// <param name="volume">Knows how far back storage reaches.</param>
/// <param name="logger">For who reads log.</param>
internal sealed class PastPoint(VolumeWatch volume, ILogger logger)
{
    /// <summary>Where that is.</summary>
    /// <returns>The counters there.</returns>
    /// <exception cref="NoSuchMomentException">Storage does not reach back so far, or that moment has not come.</exception>
    public async Task<ControlState> FindAsync(Moment moment, CancellationToken cancellationToken)
    {
        do
        {
            await volume.LookAsync(cancellationToken).ConfigureAwait(false);
        }
        while (volume.Vdl < VdlRecovery.FirstRecord);

        Lsn at = moment.Lsn ?? LastCommit(moment.Time, cancellationToken);
        if (at.Value > volume.Vdl)
        {
            throw new NoSuchMomentException($"there is no {at} yet: the log ends at {new Lsn(volume.Vdl)}");
        }

        if (at.Value < volume.Horizon)
        {
            throw new NoSuchMomentException($"storage keeps the past from {new Lsn(volume.Horizon)} on, which does not reach back to {at}");
        }

        var points = await volume.LocateAsync(at.Value, cancellationToken).ConfigureAwait(false);
        var control = await volume.ControlAsync(at.Value, cancellationToken).ConfigureAwait(false);
        if (points is null || control is null)
        {
            throw new NoSuchMomentException($"too few copies know the log at {at}; try again");
        }

        ulong end = volume.Groups == 1 ? control.Lsn.Value : points.Max(p => p.GroupEnd);
        if (control.Lsn.Value < end)
        {
            control.MoveTo(new Lsn(end), control.Lsn);
        }

        return control.LastOnlineCheckpointStart.IsValid ? control
            : throw new NoSuchMomentException($"no checkpoint was written before {at} that a replica can begin with; choose a later moment");
    }

    /// <summary>End of the last commit up to a time.</summary>
    private Lsn LastCommit(DateTimeOffset time, CancellationToken cancellationToken)
    {
        ulong until = volume.Vdl;
        Lsn found = default;
        using var tail = new LogTail(volume, new Lsn(volume.Horizon), logger);
        while (tail.Position.Value < until)
        {
            cancellationToken.ThrowIfCancellationRequested();
            tail.Receive(timeoutMs: 100);
            while (tail.TryTake(out var entry))
            {
                if (entry.CommittedAt is { } committed)
                {
                    if (committed > time)
                    {
                        return found.IsValid ? found : throw new NoSuchMomentException($"storage keeps the past from {committed:u} on, which does not reach back to {time:u}");
                    }

                    found = entry.End;
                }
            }
        }

        return found.IsValid ? found : new Lsn(until);
    }
}
