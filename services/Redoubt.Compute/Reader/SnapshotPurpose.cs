using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>A point-in-time replica at a stream's pin.</summary>
internal sealed class SnapshotPurpose(string slot, Lsn pin, StreamPins pins, string socketFolder, ServerSettings settings, ILogger logger)
    : ReaderPurpose(socketFolder, settings)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    protected override async Task<ReplicaStart> FindAsync(VolumeWatch volume, CancellationToken cancellationToken)
    {
        if (await pins.FindAsync(slot, cancellationToken).ConfigureAwait(false) is var found && found != pin)
        {
            throw new GoneException($"the pin at {pin} {(found is null ? "does not exist" : $"was replaced by one at {found}")}");
        }

        // The copies that took the pin know that it is durable; the first to answer may be others.
        await volume.LookAsync(cancellationToken).ConfigureAwait(false);
        while (volume.Vdl < pin.Value)
        {
            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
            await volume.LookAsync(cancellationToken).ConfigureAwait(false);
        }

        return await new PastPoint(volume, logger).FindAsync(new Moment(pin, default), cancellationToken).ConfigureAwait(false);
    }
}
